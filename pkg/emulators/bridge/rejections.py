"""The requests that AWS has been recorded to reject, although they fit its API models and the emulators accept them.

constraints.py reports every request to an emulator that matches a row. A rejection that depends on the resource's state or on time
does not belong here. It gets a scripted test in pkg/provider/services.
"""

import json
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import Any

Input = dict[str, Any]


@dataclass(frozen=True)
class Rejection:
    """One kind of request that AWS rejects."""

    service: str  # botocore's name of the API model
    operation: str
    applies: Callable[[Input], bool]
    error: str
    source: str
    # A request that Slipway has sent, or would have sent. constraints_test.py checks that the emulators report it.
    example: Input


def patches(request: Input, path: str) -> list[str]:
    """Returns the values that a request to API Gateway writes to a path."""
    return [patch.get("value") or "" for patch in request.get("patchOperations", []) if patch.get("path") == path]


def is_json(text: str) -> bool:
    try:
        json.loads(text)
    except ValueError:
        return False
    return True


def has_yaml_definition(request: Input) -> bool:
    return "definition" in request and not is_json(request["definition"])


CDKD = "https://github.com/go-to-k/cdkd/blob/"
HANDLERS = "https://github.com/aws-cloudformation/aws-cloudformation-resource-providers-"
ROLE = "arn:aws:iam::123456789012:role/rejected"

REJECTIONS = [
]


def errors(service: str, operation: str, request: Input) -> Iterator[str]:
    """Yields a description of each recorded rejection of a request. It quotes nothing from the request."""
    for row in REJECTIONS:
        if (row.service, row.operation) == (service, operation) and row.applies(request):
            yield f'{service} {operation}: AWS responds with "{row.error}" ({row.source})'
