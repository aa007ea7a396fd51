# SPDX-License-Identifier: Apache-2.0
"""What a lock costs over a network, which a delaying proxy stands in for."""
