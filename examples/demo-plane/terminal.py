"""Prints the demo's titles and tables, and checks its results."""

import os
import sys
import time
from collections.abc import Callable, Sequence
from typing import TypeVar

T = TypeVar("T")

# How long a command or a wait may take on a busy machine, in seconds.
TIMEOUT = 480

# This is read on import, because the demo replaces the user's environment later.
COLOR = sys.stdout.isatty() and not os.environ.get("NO_COLOR")


class Failure(Exception):
    """A step has not had the result that the demo describes."""


def title(text: str) -> None:
    print(f"\n\033[1m== {text}\033[0m" if COLOR else f"\n== {text}")


def table(header: Sequence[str], rows: Sequence[Sequence[str]]) -> None:
    widths = [max(map(len, column)) for column in zip(header, *rows, strict=True)]
    for row in (header, *rows):
        print("  ".join(cell.ljust(width) for cell, width in zip(row, widths, strict=True)).rstrip())


def excerpt(output: str, until: str, again_from: str, omitted: str) -> None:
    """Prints a command's output without the lines from the first that begins with `until` to the last that begins with `again_from`."""
    lines = output.splitlines()
    first = min(i for i, line in enumerate(lines) if line.startswith(until))
    last = max(i for i, line in enumerate(lines) if line.startswith(again_from))
    print(*lines[:first], f"… {last - first} lines {omitted} …", *lines[last:], sep="\n")


def check(claim: str, actual: object, expected: object) -> None:
    """Prints a claim if the actual value proves it, and ends the demo otherwise."""
    if actual != expected:
        raise Failure(f"This is not true: {claim}\nExpected {expected!r}, but found {actual!r}.")
    print(f"Checked: {claim}")


def wait_for(what: str, find: Callable[[], T | None]) -> T:
    """Polls until find returns something that is not empty, and returns that."""
    end = time.monotonic() + TIMEOUT
    while not (found := find()):
        if time.monotonic() > end:
            raise Failure(f"The demo has waited {TIMEOUT} seconds for {what}.")
        time.sleep(0.5)
    return found
