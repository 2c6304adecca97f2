"""Shows that a running emulator reports the requests that violate the API model, or that AWS is recorded to reject.

run.sh runs it before the suites.
"""

import http.client
import json
import os
import unittest
from pathlib import Path
from urllib.parse import urlencode, urlsplit

import botocore.serialize
import botocore.session
import rejections

FORM = {"Content-Type": "application/x-www-form-urlencoded"}


def send(service: str, method: str, path: str, headers: dict[str, str], body: str = "") -> str:
    """Sends a request to the emulator, and takes what it has reported out of the file."""
    scope = f"testing/20260101/us-east-1/{service}/aws4_request"
    signature = {"Authorization": f"AWS4-HMAC-SHA256 Credential={scope}, SignedHeaders=host, Signature=0"}
    connection = http.client.HTTPConnection(urlsplit(os.environ["SLIPWAY_TEST_ENDPOINT"]).netloc, timeout=60)
    connection.request(method, path, body, headers | signature)
    connection.getresponse().read()
    connection.close()
    file = Path(os.environ["SLIPWAY_TEST_VIOLATIONS"])
    reported = file.read_text(encoding="utf-8") if file.exists() else ""
    file.unlink(missing_ok=True)
    return reported


def assume_role(stack: str, seconds: int = 900) -> str:
    fields = {
        "Action": "AssumeRole",
        "Version": "2011-06-15",
        "RoleArn": "arn:aws:iam::123456789012:role/constraints",
        "RoleSessionName": "run",
        "DurationSeconds": seconds,
        "Tags.member.1.Key": "slipway:stack",
        "Tags.member.1.Value": stack,
    }
    return send("sts", "POST", "/", FORM, urlencode(fields))


def call(service: str, target: str, fields: dict[str, object]) -> str:
    headers = {"Content-Type": "application/x-amz-json-1.1", "X-Amz-Target": target}
    return send(service, "POST", "/", headers, json.dumps(fields))


def send_example(row: rejections.Rejection) -> str:
    """Sends the example of a rejection as an SDK would."""
    model = botocore.session.get_session().get_service_model(row.service)
    request = botocore.serialize.create_serializer(model.protocol).serialize_to_request(row.example, model.operation_model(row.operation))

    path, body = request["url_path"], request["body"]
    if request["query_string"]:
        path += "?" + urlencode(request["query_string"])
    text = urlencode(body) if isinstance(body, dict) else body.decode()
    return send(model.signing_name, request["method"], path, request["headers"], text)


class Rejections(unittest.TestCase):
    def test_each_row_reports_its_example(self) -> None:
        for row in rejections.REJECTIONS:
            with self.subTest(row.operation, error=row.error):
                self.assertEqual(send_example(row), f'{row.service} {row.operation}: AWS responds with "{row.error}" ({row.source})\n')


class Constraints(unittest.TestCase):
    def test_a_valid_request_is_not_reported(self) -> None:
        self.assertEqual(assume_role("wéb"), "")

    def test_a_session_tag_with_a_tilde_is_reported(self) -> None:
        self.assertEqual(
            assume_role("web~Inner"),
            r"sts AssumeRole.Tags[0].Value (tagValueType) = 'web~Inner': the pattern is [\p{L}\p{Z}\p{N}_.:/=+\-@]*" + "\n",
        )

    def test_lengths_and_values_are_bounded(self) -> None:
        self.assertIn("the maximum length is 256", assume_role("w" * 257))
        self.assertIn("DurationSeconds (roleDurationSecondsType) = 899: the minimum value is 900", assume_role("web", 899))

    def test_lists_are_bounded(self) -> None:
        reported = call("ssm", "AmazonSSM.GetParameters", {"Names": ["name"] * 11})
        self.assertEqual(reported, "ssm GetParameters.Names (ParameterNameList): the maximum length is 10\n")

    def test_a_label_of_the_path_is_checked(self) -> None:
        self.assertIn("lambda GetFunction.FunctionName", send("lambda", "GET", "/2015-03-31/functions/web~Inner", {}))

    def test_a_sensitive_value_is_not_shown(self) -> None:
        reported = call("secretsmanager", "secretsmanager.PutSecretValue", {"SecretId": "absent", "SecretString": "s" * 65537})
        self.assertEqual(reported, "secretsmanager PutSecretValue.SecretString (SecretStringType): the maximum length is 65536\n")

    def test_an_unknown_operation_is_reported(self) -> None:
        self.assertIn("no API model has the operation", call("ssm", "AmazonSSM.Absent", {}))


if __name__ == "__main__":
    unittest.main()
