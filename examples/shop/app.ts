// A shop with a table, a database, a bucket and a queue, and two functions in other stacks that use them.
import {
  type App,
  type CfnResource,
  aws_dynamodb as dynamodb,
  aws_ec2 as ec2,
  aws_lambda as lambda,
  NestedStack,
  RemovalPolicy,
  aws_rds as rds,
  Stack,
  aws_s3 as s3,
  aws_sns as sns,
  aws_lambda_event_sources as sources,
  aws_sqs as sqs,
} from "aws-cdk-lib";

/** The edits that a commit can have, by the thing that they change. A variant of the app has at most one edit of each thing. */
export const edits = {
  bucket: ["moved", "named", "pinned", "renamed", "retained"],
  code: ["changed"],
  database: ["encrypted", "removed", "renamed"],
  queue: ["moved", "named", "removed", "renamed"],
  stack: ["renamed"],
  table: ["moved", "nested", "rekeyed", "renamed"],
} as const;

export type Variant = { [Thing in keyof typeof edits]?: (typeof edits)[Thing][number] };

function ordersTable(data: Stack, core: Stack, edit: Variant["table"]): dynamodb.Table {
  const home = edit === "moved" ? core : data;
  return new dynamodb.Table(
    edit === "nested" ? new NestedStack(data, "Tables") : home,
    edit === "renamed" ? "Purchases" : "Orders",
    {
      partitionKey: { name: edit === "rekeyed" ? "orderId" : "id", type: dynamodb.AttributeType.STRING },
      billingMode: dynamodb.BillingMode.PAY_PER_REQUEST,
    },
  );
}

function uploadsBucket(data: Stack, core: Stack, edit: Variant["bucket"]): s3.Bucket {
  const bucket = new s3.Bucket(edit === "moved" ? core : data, edit === "renamed" || edit === "pinned" ? "Files" : "Uploads", {
    bucketName: edit === "named" ? "shop-named-bucket" : undefined,
    versioned: true,
    ...(edit === "retained" ? {} : { autoDeleteObjects: true, removalPolicy: RemovalPolicy.DESTROY }),
  });
  if (edit === "pinned") {
    // The bucket keeps the logical ID of Uploads, but its policy and its custom resource get new ones.
    (bucket.node.defaultChild as CfnResource).overrideLogicalId("Uploads4F6EB0FD");
  }
  return bucket;
}

function ledgerDatabase(data: Stack, edit: Variant["database"]): rds.DatabaseInstance | undefined {
  if (edit === "removed") {
    return undefined;
  }
  const vpc = ec2.Vpc.fromVpcAttributes(data, "Network", {
    vpcId: "vpc-0123456789abcdef0",
    availabilityZones: ["us-east-1a", "us-east-1b"],
    privateSubnetIds: ["subnet-0123456789abcdef0", "subnet-0123456789abcdef1"],
    privateSubnetRouteTableIds: ["rtb-0123456789abcdef0", "rtb-0123456789abcdef1"],
  });
  return new rds.DatabaseInstance(data, edit === "renamed" ? "Books" : "Ledger", {
    engine: rds.DatabaseInstanceEngine.POSTGRES,
    storageEncrypted: edit === "encrypted",
    vpc,
  });
}

function jobsQueue(events: Stack, core: Stack, edit: Variant["queue"]): sqs.Queue | undefined {
  if (edit === "removed") {
    return undefined;
  }
  return new sqs.Queue(edit === "moved" ? core : events, edit === "renamed" ? "Tasks" : "Jobs", {
    queueName: edit === "named" ? "shop-named-queue" : undefined,
  });
}

export function shop(app: App, variant: Variant): void {
  const core = new Stack(app, "Core");
  const data = new Stack(app, variant.stack === "renamed" ? "Storage" : "Data");
  const events = new Stack(app, "Events");
  const api = new Stack(app, "Api");

  const alerts = new sns.Topic(core, "Alerts");
  new sns.Topic(events, "Placed");
  const table = ordersTable(data, core, variant.table);
  const bucket = uploadsBucket(data, core, variant.bucket);
  const database = ledgerDatabase(data, variant.database);
  const queue = jobsQueue(events, core, variant.queue);

  const code = {
    runtime: lambda.Runtime.NODEJS_22_X,
    handler: "index.handler",
    code: lambda.Code.fromInline(`exports.handler = async () => ${variant.code === "changed" ? 2 : 1};`),
  };
  const handler = new lambda.Function(api, "Handler", {
    ...code,
    environment: { TABLE: table.tableName, BUCKET: bucket.bucketName, ALERTS: alerts.topicArn },
  });
  table.grantReadWriteData(handler);
  bucket.grantPut(handler);
  if (database?.secret) {
    handler.addEnvironment("DATABASE", database.dbInstanceEndpointAddress);
    handler.addEnvironment("SECRET", database.secret.secretArn);
    database.secret.grantRead(handler);
  }

  const worker = new lambda.Function(new NestedStack(api, "Background"), "Worker", {
    ...code,
    environment: { TABLE: table.tableName },
  });
  if (queue) {
    handler.addEnvironment("QUEUE", queue.queueUrl);
    queue.grantSendMessages(handler);
    worker.addEventSource(new sources.SqsEventSource(queue));
  }
}
