"""Stacks nested two deep. A secret goes down to the innermost and comes back as a part of its output."""

from aws_cdk import App, CfnOutput, CfnParameter, NestedStack, Stack, Token
from aws_cdk import aws_sns as sns
from aws_cdk import aws_sqs as sqs
from aws_cdk import aws_ssm as ssm

from result import result

app = App()
message = app.node.get_context("message")
outer = Stack(app, "Nested")
password = CfnParameter(outer, "Password", no_echo=True)
middle = NestedStack(outer, "Middle")
inner = NestedStack(middle, "Inner")

topic = sns.Topic(outer, "News")
queue = sqs.Queue(inner, f"Queue-{message}")
ssm.StringParameter(middle, "Wiring", string_value=f"{topic.topic_arn} {queue.queue_arn}")
CfnOutput(inner, "Login", value=f"admin:{password.value_as_string}")
assert inner.nested_stack_resource
login = Token.as_string(inner.nested_stack_resource.get_att("Outputs.Login"))
ssm.StringParameter(outer, "Login", parameter_name="/apps/login", string_value=login)
result(outer, "nested", f"{message} {queue.queue_name}")
app.synth()
