# SPDX-License-Identifier: Apache-2.0
"""Starts servers on free loopback ports. Each takes an `ExitStack`, and ends with it."""
