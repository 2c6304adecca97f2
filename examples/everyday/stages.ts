// Synthesizes an app with the Stages Dev and Prod into OUT/VERSION. Each version has the changes of those before it.
//
//   cd examples/orders && NODE_PATH=node_modules node --import tsx ../everyday/stages.ts OUT
import { join } from "node:path";
import {
  App,
  aws_apigateway as apigateway,
  CfnOutput,
  CustomResource,
  Duration,
  aws_dynamodb as dynamodb,
  aws_lambda as lambda,
  RemovalPolicy,
  Stack,
  Stage,
  aws_s3 as s3,
  aws_sqs as sqs,
} from "aws-cdk-lib";

const versions = ["first", "edited", "renamed", "failing"];

const context = {
  ...require("aws-cdk-lib/recommended-feature-flags.json"),
  "aws:cdk:enable-path-metadata": true,
};

function addFunction(stack: Stack, id: string): lambda.Function {
  const code = lambda.Code.fromInline("exports.handler = async () => {};");
  return new lambda.Function(stack, id, { runtime: lambda.Runtime.NODEJS_22_X, handler: "index.handler", code });
}

function addStacks(stage: Stage, has: (version: string) => boolean): void {
  const data = new Stack(stage, "Data");
  const orders = new dynamodb.Table(data, "Orders", {
    partitionKey: { name: has("edited") ? "orderId" : "id", type: dynamodb.AttributeType.STRING },
    removalPolicy: RemovalPolicy.DESTROY,
  });
  const receipts = new s3.Bucket(data, "Receipts", { enforceSSL: true });
  new CfnOutput(data, "TableName", { value: orders.tableName });

  const api = new Stack(stage, "Api");
  const jobs = new sqs.Queue(api, "Jobs", {
    visibilityTimeout: Duration.seconds(has("edited") ? 120 : 60),
    deadLetterQueue: { queue: new sqs.Queue(api, has("renamed") ? "Failed" : "Dead"), maxReceiveCount: 3 },
  });
  const handler = addFunction(api, "ApiHandler").addEnvironment("TABLE", orders.tableName);
  orders.grantReadWriteData(handler);
  jobs.grantSendMessages(handler);
  if (has("edited")) {
    receipts.grantRead(handler.addEnvironment("LEVEL", "debug"));
  }
  new apigateway.RestApi(api, "Api").root.addResource("orders").addMethod("POST", new apigateway.LambdaIntegration(handler));
  const worker = addFunction(api, "Worker");
  jobs.grantConsumeMessages(worker);
  receipts.grantPut(worker);
  worker.addEventSourceMapping("Jobs", { eventSourceArn: jobs.queueArn });
  if (has("failing")) {
    new CustomResource(api, "Seed", { serviceToken: worker.functionArn, resourceType: "Custom::Seed" });
  }
}

for (const [i, version] of versions.entries()) {
  const app = new App({
    outdir: join(process.argv[2], version),
    context,
    stackTraces: false,
    treeMetadata: false,
    autoSynth: false,
  });
  for (const name of ["Dev", "Prod"]) {
    addStacks(new Stage(app, name), (other) => versions.indexOf(other) <= i);
  }
  app.synth();
}
