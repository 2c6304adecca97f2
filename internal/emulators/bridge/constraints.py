"""Checks every request that reaches an emulator against the patterns and bounds of its operation in botocore's API model, and
against the table of recorded rejections.

The emulators accept many values that AWS rejects. A violation does not change the response. It is appended to the file that
SLIPWAY_TEST_VIOLATIONS names, and the suite that has started the emulator fails if that file is not empty.
Requests are routed and parsed by moto's code, in both emulators.
"""

import functools
import gzip
import io
import os
import re
from collections.abc import Awaitable, Callable, Iterator
from typing import Any

import exemptions
import regex
import rejections
from moto.core.parse import PROTOCOL_PARSERS
from moto.core.request import Request, determine_request_protocol
from moto.core.routing import PROTOCOL_ROUTERS
from moto.core.utils import get_service_model
from werkzeug.exceptions import NotFound
from werkzeug.wsgi import get_input_stream

Environ = dict[str, Any]
Message = dict[str, Any]
Receive = Callable[[], Awaitable[Message]]
Send = Callable[[Message], Awaitable[None]]
ASGI = Callable[[Message, Receive, Send], Awaitable[None]]
WSGI = Callable[[Environ, Any], Any]

# The service in the credential scope of a signature, in a header or in a presigned URL.
SCOPE = re.compile(r"(?:/|%2F)([a-z0-9-]+)(?:/|%2F)aws4_request")

# The API models of each signing name that is not simply the name of its only model.
MODELS = {
    "apigateway": ["apigateway", "apigatewayv2"],
    "cloudcontrolapi": ["cloudcontrol"],
    "dynamodb": ["dynamodb", "dynamodbstreams"],
    "elasticfilesystem": ["efs"],
    "elasticloadbalancing": ["elbv2"],
    "es": ["es", "opensearch"],
    "kinesisanalytics": ["kinesisanalyticsv2"],
    "monitoring": ["cloudwatch"],
    "states": ["stepfunctions"],
    "tagging": ["resourcegroupstaggingapi"],
}


@functools.cache
def compiled(pattern: str) -> Any:
    """Compiles a pattern, which is written for Java. Java writes a character above U+FFFF as a surrogate pair or as \\x{…}."""
    pattern = re.sub(
        r"(?i)\\u(d[89ab]..)\\u(d[c-f]..)", lambda m: bytes.fromhex(m[1] + m[2]).decode("utf-16-be"), pattern
    )
    pattern = re.sub(r"\\x\{(\w+)\}", lambda m: f"\\U{int(m[1], 16):08x}", pattern)
    # AppSync's mapping templates have the pattern ^.*$ and many lines.
    return regex.compile(pattern, regex.DOTALL)


def broken(shape: Any, value: Any) -> Iterator[str]:
    """Yields the constraints of a shape that a value violates."""
    limits = shape.metadata
    sized = isinstance(value, str | bytes | list | dict)
    measure, size = ("length", len(value)) if sized else ("value", value)
    if "min" in limits and size < limits["min"]:
        yield f"the minimum {measure} is {limits['min']}"
    if "max" in limits and size > limits["max"]:
        yield f"the maximum {measure} is {limits['max']}"
    pattern = limits.get("pattern")
    if pattern and isinstance(value, str) and not compiled(pattern).fullmatch(value):
        yield f"the pattern is {pattern}"


def violations(service: str, shape: Any, value: Any, path: str, sensitive: bool) -> Iterator[str]:
    """Yields a description of each violation in a value. Everything below a sensitive shape is sensitive, also the keys of maps."""
    limits = shape.metadata
    # The parser decodes a string that holds JSON in a header, so the string itself is lost.
    if value is None or shape.serialization.get("jsonvalue") and not isinstance(value, str):
        return
    sensitive = sensitive or limits.get("sensitive", False)
    for constraint in broken(shape, value):
        if not exemptions.covers(service, shape.name, value):
            shown = "" if sensitive or not isinstance(value, str | int | float) else f" = {value!r:.200}"
            yield f"{path} ({shape.name}){shown}: {constraint}"
    if shape.type_name == "structure" and not shape.is_document_type:
        for name, member in value.items():
            yield from violations(service, shape.members[name], member, f"{path}.{name}", sensitive)
    elif shape.type_name == "list":
        for i, item in enumerate(value):
            yield from violations(service, shape.member, item, f"{path}[{i}]", sensitive)
    elif shape.type_name == "map":
        for i, (key, item) in enumerate(value.items()):
            yield from violations(service, shape.key, key, f"{path}[{i}].key", sensitive)
            yield from violations(service, shape.value, item, f"{path}[{i}].value", sensitive)


@functools.cache
def router(service: str, protocol: str) -> Any:
    """Returns the protocol's general router. The one for S3 would load all of moto's S3, and the suites use path-style URLs."""
    return PROTOCOL_ROUTERS[protocol](get_service_model(service))


def check(signing_name: str, environ: Environ, body: bytes) -> list[str]:
    """Returns the violations of a request."""
    if signing_name == "s3":  # Its content headers describe the object, not the request.
        environ = {**environ, "CONTENT_TYPE": ""}
    elif environ.get("HTTP_CONTENT_ENCODING") == "gzip":
        body = gzip.decompress(body)
    request = Request({**environ, "wsgi.input": io.BytesIO(body), "wsgi.input_terminated": True}, populate_request=False)
    for service in MODELS.get(signing_name, [signing_name]):
        protocol = determine_request_protocol(get_service_model(service), request)
        try:
            operation, labels = router(service, protocol).match(request)
        except NotFound:
            continue
        if operation.input_shape is None:
            return []
        parts = {"values": request.values, "headers": request.headers, "body": body, "url_params": labels}
        parsed = PROTOCOL_PARSERS[protocol](operation).parse(parts)
        return [
            *violations(service, operation.input_shape, parsed, f"{service} {operation.name}", False),
            *rejections.errors(service, operation.name, parsed),
        ]
    return [f"{signing_name}: no API model has the operation of {request.method} {request.path}"]


@functools.cache
def is_input(key: str) -> bool:
    """Reports whether a key of a WSGI environment can hold an input of the operation."""
    if key in ("HTTP_AUTHORIZATION", "HTTP_X_AMZ_DATE") or key.startswith("HTTP_AMZ_SDK_"):
        return False
    return key in ("REQUEST_METHOD", "RAW_URI", "QUERY_STRING", "CONTENT_TYPE") or key.startswith("HTTP_")


# The fingerprints of the requests that have passed. Most requests repeat an earlier one.
valid: set[int] = set()


def report(environ: Environ, body: bytes) -> None:
    """Appends the violations of a request to the file. An unsigned request, such as one to a registry, is not an API call."""
    scope = SCOPE.search(environ.get("HTTP_AUTHORIZATION") or environ["QUERY_STRING"])
    if not scope:
        return
    fingerprint = hash((scope[1], body, *(item for item in environ.items() if is_input(item[0]))))
    if fingerprint in valid:
        return
    try:
        found = check(scope[1], environ, body)
    except Exception as e:  # noqa: BLE001 - The emulator must still respond. The message could quote a sensitive value.
        found = [f"{scope[1]}: {environ['REQUEST_METHOD']} {environ['PATH_INFO']} can't be checked: {type(e).__name__}"]
    if not found:
        valid.add(fingerprint)
        return
    with open(os.environ["SLIPWAY_TEST_VIOLATIONS"], "a", encoding="utf-8") as file:
        file.write("".join(line + "\n" for line in found))


def checked_wsgi(app: WSGI) -> WSGI:
    """Wraps moto's application."""

    def serve(environ: Environ, start_response: Any) -> Any:
        body = get_input_stream(environ).read()
        environ["wsgi.input"] = io.BytesIO(body)
        report(environ, body)
        return app(environ, start_response)

    return serve


def environ_of(scope: Message) -> Environ:
    """Returns the WSGI form of an ASGI request, as far as moto's routers and parsers read it."""
    environ = {
        "REQUEST_METHOD": scope["method"],
        "PATH_INFO": scope["path"].encode().decode("latin-1"),
        "RAW_URI": scope["raw_path"].decode("latin-1"),
        "QUERY_STRING": scope["query_string"].decode("latin-1"),
        "wsgi.url_scheme": scope["scheme"],
    }
    for name, value in scope["headers"]:
        key = name.decode("latin-1").upper().replace("-", "_")
        environ[key if key in ("CONTENT_TYPE", "CONTENT_LENGTH") else "HTTP_" + key] = value.decode("latin-1")
    return environ


def checked_asgi(app: ASGI) -> ASGI:
    """Wraps MiniStack's application. A request is checked when its response starts, because the body has been read by then."""

    async def serve(scope: Message, receive: Receive, send: Send) -> None:
        chunks: list[bytes] = []

        async def keep() -> Message:
            message = await receive()
            chunks.append(message.get("body", b""))
            return message

        async def respond(message: Message) -> None:
            if message["type"] == "http.response.start":
                report(environ_of(scope), b"".join(chunks))
            await send(message)

        await app(scope, keep, respond)

    return serve
