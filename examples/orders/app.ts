// A CDK app of two stacks, which `make demo` deploys. OrdersData has a table. OrdersService has a queue and a function that
// writes the queue's messages to that table.
//
// The context changes the app: -c visibility=90, -c deadLetters=true and -c queueName=orders.
import { App, CfnOutput, Duration, Stack } from "aws-cdk-lib";
import { AttributeType, BillingMode, Table } from "aws-cdk-lib/aws-dynamodb";
import { Code, Function as LambdaFunction, Runtime } from "aws-cdk-lib/aws-lambda";
import { SqsEventSource } from "aws-cdk-lib/aws-lambda-event-sources";
import { Queue } from "aws-cdk-lib/aws-sqs";

const app = new App();
const setting = (name: string): string | undefined => app.node.tryGetContext(name);

const data = new Stack(app, "OrdersData");
const table = new Table(data, "Orders", {
  partitionKey: { name: "id", type: AttributeType.STRING },
  billingMode: BillingMode.PAY_PER_REQUEST,
});

const service = new Stack(app, "OrdersService");
const queue = new Queue(service, "Incoming", {
  queueName: setting("queueName"),
  visibilityTimeout: Duration.seconds(Number(setting("visibility") ?? 60)),
  deadLetterQueue: setting("deadLetters") === "true" ? { queue: new Queue(service, "Failed"), maxReceiveCount: 3 } : undefined,
});
const worker = new LambdaFunction(service, "Worker", {
  runtime: Runtime.NODEJS_22_X,
  handler: "index.handler",
  code: Code.fromInline(`
const { DynamoDB } = require("@aws-sdk/client-dynamodb");
const db = new DynamoDB();
exports.handler = ({ Records }) => Promise.all(Records.map((r) =>
  db.putItem({ TableName: process.env.TABLE, Item: { id: { S: r.messageId }, order: { S: r.body } } })));`),
  environment: { TABLE: table.tableName },
  events: [new SqsEventSource(queue)],
});
table.grantWriteData(worker);

new CfnOutput(service, "QueueUrl", { value: queue.queueUrl });
