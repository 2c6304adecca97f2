"""What the apps in Python end with."""

from aws_cdk import aws_ssm as ssm
from constructs import Construct


def result(scope: Construct, name: str, value: str) -> None:
    """Puts what an app has come to into the parameter /apps/NAME. With the context value "broken" something fails after that."""
    parameter = ssm.StringParameter(scope, "Result", parameter_name=f"/apps/{name}", string_value=value)
    if scope.node.try_get_context("broken"):
        ssm.StringParameter(scope, "Broken", string_value="{{resolve:ssm:/apps/missing}}").node.add_dependency(parameter)
