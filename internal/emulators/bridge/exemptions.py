"""The values that violate botocore's API models and are not reported. Each names a shape, so it covers every operation that takes one."""

import re

# The values that are exempt, by service and shape.
EXEMPT = {
    # The emulators generate these IDs, and the providers only send them back.
    # MiniStack's function IDs are hexadecimal, so they can start with a digit.
    ("appsync", "ResourceName"): r"[0-9a-f]{26}",
    # moto's API IDs are UUIDs instead of 26 characters.
    ("appsync", "ResourceArn"): r"arn:aws:appsync:[^/]+:apis/[0-9a-f-]{36}",
    # AWS accepts these values, although its model does not.
    # The pattern describes a domain prefix, but the same field takes a custom domain name.
    ("cognito-idp", "DomainType"): r"([a-z0-9-]+\.)+[a-z]+",
    # An empty ARN removes the dead-letter queue of an event bus.
    # https://github.com/go-to-k/cdkd/blob/HEAD/src/provisioning/providers/eventbridge-bus-provider.ts
    ("events", "ResourceArn"): r"",
    # A probe sends exactly this input, to find out whether the emulator enforces the size limit.
    ("stepfunctions", "SensitiveData"): r'"x{262144}"',
}


def covers(service: str, shape: str, value: object) -> bool:
    """Reports whether a value of a shape is exempt."""
    pattern = EXEMPT.get((service, shape))
    return pattern is not None and isinstance(value, str) and re.fullmatch(pattern, value) is not None
