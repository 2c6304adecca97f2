// Synthesizes an app with references between accounts into OUT. NAME prefixes the stacks, and is the bootstrap qualifier.
//
//   cd examples/orders && NODE_PATH=node_modules node --import tsx ../accounts/synth.ts OUT NAME PRODUCER CONSUMER THIRD
import { App, CfnOutput, DefaultStackSynthesizer, Fn, aws_iam as iam, Stack, aws_sqs as sqs, aws_ssm as ssm } from "aws-cdk-lib";

const [outdir, name, producer, consumer, third] = process.argv.slice(2);
const region = "us-east-1";
const app = new App({ outdir, stackTraces: false, treeMetadata: false, context: { "@aws-cdk/core:bootstrapQualifier": name } });

// The CDK declares no dependency between accounts, so the manifest lists these consumers before their producer.
const web = new Stack(app, `${name}-web`, { env: { account: consumer, region } });
const api = new Stack(app, `${name}-api`, { env: { account: consumer, region: "eu-west-1" } });
// This stack of a third account claims the execution role of the first consumer.
const other = new Stack(app, `${name}-other`, {
  env: { account: third, region },
  synthesizer: new DefaultStackSynthesizer({ cloudFormationExecutionRole: web.synthesizer.cloudFormationExecutionRole }),
});

const data = new Stack(app, `${name}-data`, { env: { account: producer, region } });
const queue = new sqs.CfnQueue(data, "Queue", { queueName: `${name}-orders` });
for (const stack of [web, api, other]) {
  new ssm.StringParameter(stack, "Queue", { parameterName: `/${name}/queue`, stringValue: queue.attrArn });
}

// A reference that is written by hand, with a role that allows sts:AssumeRole to the consumer's account.
new iam.Role(data, "Reader", { roleName: `${name}-reader`, assumedBy: new iam.AccountPrincipal(consumer) });
new CfnOutput(data, "Team", { value: "orders" });
new ssm.StringParameter(web, "Team", {
  parameterName: `/${name}/team`,
  stringValue: Fn.getStackOutput(data.stackName, "Team", region, `arn:aws:iam::${producer}:role/${name}-reader`),
});

app.synth();
