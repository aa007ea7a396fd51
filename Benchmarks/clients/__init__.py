# SPDX-License-Identifier: Apache-2.0
"""The clients for Python and JavaScript, beside native libraries."""
