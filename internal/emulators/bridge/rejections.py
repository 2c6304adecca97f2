"""The requests that AWS has been recorded to reject, although they fit its API models and the emulators accept them.

constraints.py reports every request to an emulator that matches a row. A rejection that depends on the resource's state or on time
does not belong here. It gets a scripted test in pkg/providers/services.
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


def has_empty_failure_destination(request: Input) -> bool:
    on_failure = request.get("DestinationConfig", {}).get("OnFailure")
    return on_failure is not None and "Destination" not in on_failure


def turns_mfa_off_with_a_factor(request: Input) -> bool:
    has_factor = "EmailMfaConfiguration" in request or "SoftwareTokenMfaConfiguration" in request
    return request.get("MfaConfiguration") == "OFF" and has_factor


CDKD = "https://github.com/go-to-k/cdkd/blob/"
HANDLERS = "https://github.com/aws-cloudformation/aws-cloudformation-resource-providers-"
REVERTS = "https://github.com/go-to-k/cdk-real-drift/blob/c00ed982/src/revert/plan.ts"

YAML = "StartAt: Go\nStates: {Go: {Type: Pass, End: true}}"
MAXIMUMS = {"MaxReadRequestUnits": 30, "MaxWriteRequestUnits": -1}

REJECTIONS = [
    Rejection(
        "s3",
        "PutBucketReplication",
        lambda request: any("Prefix" not in rule and "Filter" not in rule for rule in request["ReplicationConfiguration"]["Rules"]),
        "The XML you provided was not well-formed",
        "https://github.com/go-to-k/cdkd/commit/1c4824c522",
        {
            "Bucket": "absent",
            "ReplicationConfiguration": {"Role": "role", "Rules": [{"Status": "Enabled", "Destination": {"Bucket": "arn:aws:s3:::other"}}]},
        },
    ),
    Rejection(
        "apigateway",
        "UpdateStage",
        lambda request: any(arn.endswith(":*") for arn in patches(request, "/accessLogSettings/destinationArn")),
        "Access log destination must only contain characters a-z, …",
        CDKD + "8ee42359/src/provisioning/providers/apigateway-provider.ts#L2567",
        {
            "restApiId": "absent",
            "stageName": "prod",
            "patchOperations": [
                {"op": "replace", "path": "/accessLogSettings/destinationArn", "value": "arn:aws:logs:us-east-1:123456789012:log-group:a:*"}
            ],
        },
    ),
    Rejection(
        "apigatewayv2",
        "UpdateIntegration",
        lambda request: bool(request.get("IntegrationSubtype")) and not request.get("RequestParameters"),
        "… requires enabling passthrough, or defining all of the following parameters in the parameter mapping",
        CDKD + "984ce09e/src/provisioning/providers/apigatewayv2/integration.ts",
        {"ApiId": "absent", "IntegrationId": "absent", "IntegrationType": "AWS_PROXY", "IntegrationSubtype": "SQS-PurgeQueue"},
    ),
    Rejection(
        "cognito-idp",
        "SetUserPoolMfaConfig",
        turns_mfa_off_with_a_factor,
        "Invalid MFA configuration given, can't turn off MFA and configure an MFA together",
        CDKD + "9498cadb/src/provisioning/providers/cognito/mfa-preflight.ts",
        {"UserPoolId": "us-east-1_absent", "MfaConfiguration": "OFF", "EmailMfaConfiguration": {"Message": "{####}"}},
    ),
    # The record has a stream or warm throughput as the other change. The error's words cover the indexes too.
    Rejection(
        "dynamodb",
        "UpdateTable",
        lambda request: "OnDemandThroughput" in request and bool(request.keys() - {"TableName", "OnDemandThroughput", "BillingMode"}),
        "OnDemandThroughput can only be combined with BillingMode in an UpdateTable request",
        "https://github.com/aws-controllers-k8s/dynamodb-controller/blob/4534c4f1/docs/api-quirks/details/DDB-TABLE-433.md",
        {
            "TableName": "absent",
            "OnDemandThroughput": MAXIMUMS,
            "GlobalSecondaryIndexUpdates": [{"Update": {"IndexName": "one", "OnDemandThroughput": MAXIMUMS}}],
        },
    ),
    Rejection(
        "ec2",
        "ModifyVolume",
        lambda request: request.get("VolumeType") == "gp2" and "Iops" in request,
        "The parameter iops is not supported for gp2 volumes",
        REVERTS,
        {"VolumeId": "vol-00000000", "VolumeType": "gp2", "Iops": 100},
    ),
    Rejection(
        "lambda",
        "UpdateEventSourceMapping",
        has_empty_failure_destination,
        "The Destination field is required for an OnFailure configuration",
        REVERTS,
        {"UUID": "00000000-0000-0000-0000-000000000000", "DestinationConfig": {"OnFailure": {}}},
    ),
    # The API takes only JSON, which is why CloudFormation's handler converts YAML.
    *(
        Rejection(
            "stepfunctions",
            operation,
            has_yaml_definition,
            "Invalid State Machine Definition: INVALID_JSON_DESCRIPTION",
            HANDLERS + "stepfunctions/tree/HEAD/statemachine",
            {**subject, "definition": YAML},
        )
        for operation, subject in {
            "CreateStateMachine": {"name": "rejected", "roleArn": "arn:aws:iam::123456789012:role/absent"},
            "UpdateStateMachine": {"stateMachineArn": "arn:aws:states:us-east-1:123456789012:stateMachine:absent"},
        }.items()
    ),
]


def errors(service: str, operation: str, request: Input) -> Iterator[str]:
    """Yields a description of each recorded rejection of a request. It quotes nothing from the request."""
    for row in REJECTIONS:
        if (row.service, row.operation) == (service, operation) and row.applies(request):
            yield f'{service} {operation}: AWS responds with "{row.error}" ({row.source})'
