// Synthesizes versions of an app that uses the CDK's own custom resource handlers into OUT/{first,failing,changed,named}.
//
//   cd examples/orders && NODE_PATH=node_modules node --import tsx ../handlers/synth.ts OUT ACCOUNT
import { join } from "node:path";
import {
  App,
  Aspects,
  CfnResource,
  CustomResource,
  custom_resources as cr,
  Duration,
  aws_s3_deployment as deployment,
  aws_iam as iam,
  aws_lambda as lambda,
  aws_logs as logs,
  aws_s3_notifications as notifications,
  RemovalPolicy,
  Stack,
  aws_s3 as s3,
  aws_sqs as sqs,
  aws_ssm as ssm,
} from "aws-cdk-lib";

/** The handlers behind the Provider framework. Each version has a parameter, which is complete at the second check. */
const framework = `
const { SSM } = require("@aws-sdk/client-ssm");
const ssm = new SSM();
exports.onEvent = async (event) => {
  if (event.RequestType === "Delete") {
    await ssm.deleteParameter({ Name: event.PhysicalResourceId });
    return {};
  }
  const Name = "/handlers/framework/" + event.ResourceProperties.Version;
  await ssm.putParameter({ Name, Value: "pending", Type: "String" });
  return { PhysicalResourceId: Name, NoEcho: true, Data: { Password: "hunter2-" + event.ResourceProperties.Version } };
};
exports.isComplete = async (event) => {
  if (event.RequestType === "Delete") {
    return { IsComplete: true };
  }
  const Name = event.PhysicalResourceId;
  const { Parameter } = await ssm.getParameter({ Name });
  await ssm.putParameter({ Name, Value: "complete", Type: "String", Overwrite: true });
  return { IsComplete: Parameter.Value === "complete" };
};`;

function bucket(stack: Stack, id: string, bucketName: string): s3.Bucket {
  return new s3.Bucket(stack, id, { bucketName, autoDeleteObjects: true, removalPolicy: RemovalPolicy.DESTROY });
}

function addBuckets(stack: Stack, version: string): void {
  bucket(stack, "Replaced", `handlers-${version}`);
  const site = bucket(stack, "Site", "handlers-site");
  new deployment.BucketDeployment(stack, "Pages", {
    destinationBucket: site,
    sources: [deployment.Source.data("index.html", version)],
  });
  // In a bucket that the stack does not own, the handler recognizes its notifications by the stack ID.
  const shared = s3.Bucket.fromBucketName(stack, "Shared", "handlers-shared");
  shared.addObjectCreatedNotification(new notifications.SqsDestination(new sqs.Queue(stack, "Events")), { prefix: version });
}

/** addCall adds a call that fails if it is repeated, so a rollback has to return to the old physical ID. */
function addCall(stack: Stack, version: string): void {
  const name = `/handlers/call/${version}`;
  new cr.AwsCustomResource(stack, "Call", {
    installLatestAwsSdk: false,
    onUpdate: {
      service: "SSM",
      action: "putParameter",
      parameters: { Name: name, Value: version, Type: "String" },
      physicalResourceId: cr.PhysicalResourceId.of(name),
    },
    onDelete: { service: "SSM", action: "deleteParameter", parameters: { Name: new cr.PhysicalResourceIdReference() } },
    policy: cr.AwsCustomResourcePolicy.fromSdkCalls({ resources: cr.AwsCustomResourcePolicy.ANY_RESOURCE }),
  });
}

function addFramework(stack: Stack, version: string, description: string): void {
  const handler = (name: string) =>
    new lambda.Function(stack, name, {
      runtime: lambda.Runtime.NODEJS_22_X,
      handler: `index.${name}`,
      code: lambda.Code.fromInline(framework),
      timeout: Duration.minutes(1),
      initialPolicy: [new iam.PolicyStatement({ actions: ["ssm:*Parameter"], resources: ["*"] })],
    });
  const { serviceToken } = new cr.Provider(stack, "Framework", {
    onEventHandler: handler("onEvent"),
    isCompleteHandler: handler("isComplete"),
  });
  const generator = new CustomResource(stack, "Generator", { serviceToken, properties: { Version: version } });
  new ssm.StringParameter(stack, "Password", {
    parameterName: "/handlers/password",
    stringValue: generator.getAttString("Password"),
    description,
  });
}

/** failLast adds a parameter whose name is taken. It depends on everything else, so the whole change has to be rolled back. */
function failLast(stack: Stack): void {
  const others = stack.node.findAll().filter(CfnResource.isCfnResource);
  const last = new ssm.CfnParameter(stack, "Taken", { name: "/taken-by-the-test", type: "String", value: "ours" });
  last.node.addDependency(...others);
}

/** nameHandler gives the function of autoDeleteObjects a name, which replaces it. */
function nameHandler(stack: Stack): void {
  Aspects.of(stack.node.findChild("Custom::S3AutoDeleteObjectsCustomResourceProvider")).add({
    visit(node) {
      if (CfnResource.isCfnResource(node) && node.cfnResourceType === "AWS::Lambda::Function") {
        node.addPropertyOverride("FunctionName", "handlers-emptier");
      }
    },
  });
}

const [out, account] = process.argv.slice(2);
for (const variant of ["first", "failing", "changed", "named"]) {
  const version = variant === "first" ? "one" : "two";
  const app = new App({ outdir: join(out, variant), stackTraces: false, treeMetadata: false, autoSynth: false });
  const stack = new Stack(app, "Handlers", { env: { account, region: "us-east-1" }, crossRegionReferences: true });
  const reader = new Stack(app, "Reader", { env: { account, region: "us-west-2" }, crossRegionReferences: true });
  addBuckets(stack, version);
  addCall(stack, version);
  addFramework(stack, version, variant);
  new logs.LogRetention(stack, "Retention", {
    logGroupName: "/handlers/logs",
    retention: version === "one" ? logs.RetentionDays.ONE_DAY : logs.RetentionDays.ONE_WEEK,
    removalPolicy: RemovalPolicy.DESTROY,
  });
  for (const name of new Set(["one", version])) {
    const queue = new sqs.Queue(stack, name, { queueName: `handlers-${name}` });
    new ssm.StringParameter(reader, name, { parameterName: `/handlers/reference/${name}`, stringValue: queue.queueName });
  }
  if (variant === "named") {
    nameHandler(stack);
  }
  if (variant === "failing") {
    app.synth(); // This adds the custom resources of the references.
    failLast(stack);
    failLast(reader);
  }
  app.synth({ force: true });
}
