// Synthesizes the apps for the tests that need one real construct, and not a whole life, into OUT/{eks,pipeline,preview,product,validated}.
//
//   cd examples/orders && NODE_PATH=node_modules node --import tsx ../everyday/constructs.ts OUT
import { join } from "node:path";
import * as cdk from "aws-cdk-lib";

interface Stores {
  queue: cdk.aws_sqs.IQueue;
  topic: cdk.aws_sns.ITopic;
  stream: cdk.aws_kinesis.IStream;
  table: cdk.aws_dynamodb.ITable;
  zone: cdk.aws_route53.IHostedZone;
}

// Adds a function and a website that consume from the stores and write into them.
function use(stack: cdk.Stack, { queue, topic, stream, table, zone }: Stores, bucket: cdk.aws_s3.IBucket): void {
  const sources = cdk.aws_lambda_event_sources;
  const worker = new cdk.aws_lambda.Function(stack, "Worker", {
    runtime: cdk.aws_lambda.Runtime.NODEJS_22_X,
    handler: "index.handler",
    code: cdk.aws_lambda.Code.fromInline("exports.handler = async () => {};"),
    environment: { TABLE: table.tableName },
  });
  worker.addEventSource(new sources.SqsEventSource(queue));
  worker.addEventSource(new sources.SnsEventSource(topic));
  worker.addEventSource(new sources.KinesisEventSource(stream, { startingPosition: cdk.aws_lambda.StartingPosition.LATEST }));
  table.grantReadWriteData(worker);
  cdk.aws_s3.Bucket.fromBucketName(stack, "Catalog", "read-only").grantRead(worker);
  bucket.addEventNotification(cdk.aws_s3.EventType.OBJECT_CREATED, new cdk.aws_s3_notifications.LambdaDestination(worker));
  const page = cdk.aws_s3_deployment.Source.data("index.html", "Hello");
  new cdk.aws_s3_deployment.BucketDeployment(stack, "Pages", { destinationBucket: bucket, sources: [page] });
  new cdk.aws_route53.CnameRecord(stack, "Name", { zone, recordName: "pr-1", domainName: "origin.example.org" });
}

const apps: Record<string, (app: cdk.App) => void> = {
  eks(app) {
    const stack = new cdk.Stack(app, "Eks");
    const layer = "arn:aws:lambda:us-east-1:111122223333:layer:kubectl:1";
    const cluster = new cdk.aws_eks.Cluster(stack, "Cluster", {
      version: cdk.aws_eks.KubernetesVersion.V1_33,
      kubectlLayer: cdk.aws_lambda.LayerVersion.fromLayerVersionArn(stack, "Kubectl", layer),
    });
    cluster.addManifest("Shop", { apiVersion: "v1", kind: "Namespace", metadata: { name: "shop" } });
    cluster.addServiceAccount("Orders");
  },
  pipeline(app) {
    const stack = new cdk.Stack(app, "Pipeline", { stackName: "delivery" });
    const input = cdk.pipelines.CodePipelineSource.s3(new cdk.aws_s3.Bucket(stack, "Source"), "app.zip");
    const synth = new cdk.pipelines.ShellStep("Synth", { input, commands: ["npx cdk synth"] });
    new cdk.pipelines.CodePipeline(stack, "Pipeline", { synth });
  },
  preview(app) {
    const stores = (stack: cdk.Stack): Stores => ({
      queue: new cdk.aws_sqs.Queue(stack, "Jobs"),
      topic: new cdk.aws_sns.Topic(stack, "News"),
      stream: new cdk.aws_kinesis.Stream(stack, "Clicks"),
      table: new cdk.aws_dynamodb.Table(stack, "Orders", {
        partitionKey: { name: "id", type: cdk.aws_dynamodb.AttributeType.STRING },
      }),
      zone: new cdk.aws_route53.HostedZone(stack, "Zone", { zoneName: "example.com" }),
    });
    const shared = stores(new cdk.Stack(app, "Shared"));
    const guest = new cdk.Stack(app, "Guest-pr-1");
    const bucketName = new cdk.CfnParameter(guest, "SiteName", { default: "shared-site" }).valueAsString;
    use(guest, shared, cdk.aws_s3.Bucket.fromBucketName(guest, "Site", bucketName));
    const own = stores(new cdk.Stack(app, "Data-pr-1"));
    const nested = new cdk.NestedStack(new cdk.Stack(app, "Own-pr-1"), "Inner");
    use(
      nested,
      own,
      new cdk.aws_s3.Bucket(nested, "Site", {
        bucketName: "site-pr-1",
        autoDeleteObjects: true,
        removalPolicy: cdk.RemovalPolicy.DESTROY,
      }),
    );
  },
  product(app) {
    const stack = new cdk.Stack(app, "Catalog");
    new cdk.aws_sqs.Queue(new cdk.aws_servicecatalog.ProductStack(stack, "Product"), "Queue");
  },
  validated(app) {
    new cdk.aws_sqs.Queue(new cdk.Stack(app, "Clean"), "Queue");
    for (const severity of ["warning", "error"]) {
      const stack = new cdk.Stack(app, severity);
      new cdk.aws_sqs.CfnQueue(stack, "Queue");
      const queue = { resourceLogicalId: "Queue", templatePath: join(app.outdir, stack.templateFile), locations: [] };
      const violations = [{ ruleName: "TLS", description: "The queue accepts HTTP.", severity, violatingResources: [queue] }];
      cdk.Validations.of(app).addPlugins({ name: severity, validate: () => ({ success: severity !== "error", violations }) });
    }
  },
};

const context = { ...require("aws-cdk-lib/recommended-feature-flags.json"), "@aws-cdk/core:failSynthOnValidationErrors": false };

for (const [name, build] of Object.entries(apps)) {
  const app = new cdk.App({ outdir: join(process.argv[2], name), context, stackTraces: false, autoSynth: false });
  build(app);
  app.synth();
}
