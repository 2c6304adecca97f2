"""A stack that asks its account while it is synthesized: for the zones, and for the parameter /apps/team."""

import os

from aws_cdk import App, Environment, Stack
from aws_cdk import aws_ec2 as ec2
from aws_cdk import aws_ssm as ssm

from result import result

app = App()
stack = Stack(app, "Lookups", env=Environment(account=os.environ["CDK_DEFAULT_ACCOUNT"], region=os.environ["CDK_DEFAULT_REGION"]))
isolated = ec2.SubnetConfiguration(name="data", subnet_type=ec2.SubnetType.PRIVATE_ISOLATED)
network = ec2.Vpc(stack, "Network", max_azs=2, subnet_configuration=[isolated])
team = ssm.StringParameter.value_from_lookup(stack, "/apps/team")
result(stack, "lookups", f"{app.node.get_context('message')} {team} {network.availability_zones[0]}")
app.synth()
