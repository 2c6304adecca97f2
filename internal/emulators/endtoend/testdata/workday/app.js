// The web team's app, for workday_test.go. It needs two lookups, and its bundle differs each time that it is built.
const fs = require("node:fs");
const cdk = require("aws-cdk-lib");
const dynamodb = require("aws-cdk-lib/aws-dynamodb");
const ec2 = require("aws-cdk-lib/aws-ec2");
const lambda = require("aws-cdk-lib/aws-lambda");
const ssm = require("aws-cdk-lib/aws-ssm");

const app = new cdk.App();
const production = app.node.tryGetContext("production");
const stack = new cdk.Stack(app, ["web-shop", app.node.tryGetContext("slipway:preview")].filter(Boolean).join("-"), {
  env: { account: production ?? process.env.CDK_DEFAULT_ACCOUNT, region: process.env.CDK_DEFAULT_REGION },
});

new ec2.Vpc(stack, "Network", { maxAzs: 1, subnetConfiguration: [{ name: "data", subnetType: ec2.SubnetType.PRIVATE_ISOLATED }] });
new dynamodb.Table(stack, "Orders", { partitionKey: { name: "id", type: dynamodb.AttributeType.STRING }, removalPolicy: cdk.RemovalPolicy.DESTROY });

const local = {
  tryBundle(out) {
    fs.writeFileSync(`${out}/index.js`, `${fs.readFileSync("worker/index.js")}// built at ${Date.now()}\n`);
    return true;
  },
};
const worker = new lambda.Function(stack, "Worker", {
  runtime: lambda.Runtime.NODEJS_22_X,
  handler: "index.handler",
  code: lambda.Code.fromAsset("worker", { bundling: { image: cdk.DockerImage.fromRegistry("unused"), local } }),
  environment: { DB_HOST: ssm.StringParameter.valueFromLookup(stack, "/web/db-host") },
});
new cdk.CfnOutput(stack, "Function", { value: worker.functionName });

if (production) {
  new cdk.CustomResource(stack, "Migration", { serviceToken: worker.functionArn });
}
