// Synthesizes ordinary edits of L2 constructs into OUT/NAME/{before,after}. Each has one stack, S.
// cli/e2e/edits_test.go says which of them lose data.
//
//   cd examples/orders && NODE_PATH=node_modules node --import tsx ../everyday/edits.ts OUT
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import {
  App,
  aws_apigateway as apigateway,
  aws_cloudfront as cloudfront,
  aws_cognito as cognito,
  custom_resources as custom,
  Duration,
  aws_s3_deployment as deployment,
  aws_dynamodb as dynamodb,
  aws_ec2 as ec2,
  aws_ecr as ecr,
  aws_ecs as ecs,
  aws_efs as efs,
  aws_events as events,
  aws_kinesis as kinesis,
  aws_kms as kms,
  aws_lambda as lambda,
  aws_logs as logs,
  aws_cloudfront_origins as origins,
  RemovalPolicy,
  aws_rds as rds,
  Size,
  Stack,
  aws_s3 as s3,
  aws_secretsmanager as secrets,
  aws_stepfunctions as sfn,
  aws_sns as sns,
  aws_lambda_event_sources as sources,
  aws_sqs as sqs,
  aws_ssm as ssm,
  aws_sns_subscriptions as subscriptions,
  aws_events_targets as targets,
} from "aws-cdk-lib";

/** Edit builds a stack as it is before the edit, or after it. */
type Edit = (s: Stack, after: boolean) => unknown;

const destroy = { removalPolicy: RemovalPolicy.DESTROY };
const text = dynamodb.AttributeType.STRING;

const queue = (s: Stack, id: string, props: sqs.QueueProps = {}) => new sqs.Queue(s, id, props);
const bucket = (s: Stack, id: string, props: s3.BucketProps = {}) => new s3.Bucket(s, id, { ...destroy, ...props });
const network = (s: Stack, natGateways = 1) => new ec2.Vpc(s, "Vpc", { maxAzs: 2, natGateways });
const size = (name: string) => new ec2.InstanceType(name);

function table(s: Stack, id: string, props: Partial<dynamodb.TableProps> = {}): dynamodb.Table {
  return new dynamodb.Table(s, id, { partitionKey: { name: "id", type: text }, ...destroy, ...props });
}

function worker(s: Stack, props: Partial<lambda.FunctionProps> = {}): lambda.Function {
  const code = lambda.Code.fromInline("exports.handler = async () => {}");
  return new lambda.Function(s, "Worker", { runtime: lambda.Runtime.NODEJS_22_X, handler: "index.handler", code, ...props });
}

function host(s: Stack, props: Partial<ec2.InstanceProps> = {}): ec2.Instance {
  return new ec2.Instance(s, "Host", { vpc: network(s, 0), instanceType: size("t3.micro"), machineImage: image("1"), ...props });
}

function image(version: string): ec2.IMachineImage {
  return ec2.MachineImage.genericLinux({ "us-east-1": `ami-0123456789abcdef${version}` });
}

function release(s: Stack, after: boolean, retainOnDelete: boolean): deployment.BucketDeployment {
  return new deployment.BucketDeployment(s, "Release", {
    sources: [deployment.Source.data("index.html", "hello")],
    destinationBucket: bucket(s, "Site"),
    destinationKeyPrefix: after ? "v2" : "v1",
    retainOnDelete,
  });
}

/** either creates two resources that both stay, and returns the first one before the edit and the second one after it. */
function either<T>(s: Stack, after: boolean, create: (s: Stack, id: string) => T): T {
  const first = create(s, "First");
  const second = create(s, "Second");
  return after ? second : first;
}

const edits: Record<string, Edit> = {
  "alarm-watches-another-queue": (s, after) =>
    either(s, after, queue)
      .metricApproximateAgeOfOldestMessage()
      .createAlarm(s, "Alarm", { threshold: 60, evaluationPeriods: 1 }),
  "rule-targets-another-queue": (s, after) =>
    new events.Rule(s, "Rule", { eventPattern: { source: ["shop"] }, targets: [new targets.SqsQueue(either(s, after, queue))] }),
  "function-reads-another-table": (s, after) => worker(s, { environment: { TABLE: either(s, after, table).tableName } }),
  "function-consumes-another-queue": (s, after) => worker(s).addEventSource(new sources.SqsEventSource(either(s, after, queue))),
  "access-logs-go-to-another-bucket": (s, after) => bucket(s, "Site", { serverAccessLogsBucket: either(s, after, bucket) }),
  "origin-is-another-bucket": (s, after) =>
    new cloudfront.Distribution(s, "Cdn", {
      defaultBehavior: { origin: origins.S3BucketOrigin.withOriginAccessControl(either(s, after, bucket)) },
    }),
  "dead-letters-go-to-another-queue": (s, after) =>
    queue(s, "Jobs", { deadLetterQueue: { queue: either(s, after, queue), maxReceiveCount: 3 } }),
  "queue-gets-dead-letters": (s, after) =>
    queue(s, "Jobs", after ? { deadLetterQueue: { queue: queue(s, "Failed"), maxReceiveCount: 3 } } : {}),
  "queue-loses-its-key": (s, after) => queue(s, "Jobs", after ? {} : { encryption: sqs.QueueEncryption.KMS_MANAGED }),
  "distribution-is-removed": (s, after) =>
    after || new cloudfront.Distribution(s, "Cdn", { defaultBehavior: { origin: new origins.HttpOrigin("example.com") } }),
  "release-gets-a-prefix": (s, after) => release(s, after, true),
  "table-gets-an-index": (s, after) => {
    const orders = table(s, "Orders");
    if (after) {
      orders.addGlobalSecondaryIndex({ indexName: "byUser", partitionKey: { name: "user", type: text } });
    }
  },
  "table-is-billed-on-demand": (s, after) =>
    table(s, "Orders", after ? { billingMode: dynamodb.BillingMode.PAY_PER_REQUEST } : {}),
  "table-gets-a-stream": (s, after) => table(s, "Orders", after ? { stream: dynamodb.StreamViewType.NEW_IMAGE } : {}),
  "retained-table-is-removed": (s, after) => after || table(s, "Orders", { removalPolicy: RemovalPolicy.RETAIN }),
  "bucket-gets-a-lifecycle-rule": (s, after) =>
    bucket(s, "Files", after ? { lifecycleRules: [{ prefix: "tmp/", expiration: Duration.days(7) }] } : {}),
  "bucket-gets-a-key": (s, after) => bucket(s, "Files", after ? { encryptionKey: new kms.Key(s, "Key") } : {}),
  "function-is-tuned": (s, after) =>
    worker(
      s,
      after ? { architecture: lambda.Architecture.ARM_64, memorySize: 1024, ephemeralStorageSize: Size.gibibytes(1) } : {},
    ),
  "function-joins-a-network": (s, after) => worker(s, after ? { vpc: network(s) } : {}),
  "function-is-removed": (s, after) => after || worker(s),
  "function-is-removed-with-its-logs": (s, after) => after || worker(s, { logGroup: new logs.LogGroup(s, "Logs", destroy) }),
  "short-lived-logs-are-renamed": (s, after) =>
    new logs.LogGroup(s, after ? "Debugging" : "Debug", { retention: logs.RetentionDays.ONE_WEEK, ...destroy }),
  "topic-gets-a-subscriber": (s, after) => {
    const news = new sns.Topic(s, "News");
    if (after) {
      news.addSubscription(new subscriptions.SqsSubscription(queue(s, "Inbox")));
    }
  },
  "group-of-users-is-removed": (s, after) => {
    const pool = new cognito.UserPool(s, "Users");
    if (!after) {
      pool.addGroup("Testers", { groupName: "testers" });
    }
  },
  "user-pool-is-hardened": (s, after) =>
    new cognito.UserPool(
      s,
      "Users",
      after ? { mfa: cognito.Mfa.OPTIONAL, mfaSecondFactor: { otp: true, sms: false }, passwordPolicy: { minLength: 14 } } : {},
    ),
  "database-grows": (s, after) =>
    new rds.DatabaseInstance(s, "Db", {
      vpc: network(s),
      engine: rds.DatabaseInstanceEngine.postgres({ version: rds.PostgresEngineVersion.of(after ? "16.6" : "16.4", "16") }),
      instanceType: size(after ? "m6g.large" : "t4g.micro"),
      allocatedStorage: after ? 200 : 100,
    }),
  "cluster-loses-a-reader": (s, after) =>
    new rds.DatabaseCluster(s, "Db", {
      vpc: network(s),
      engine: rds.DatabaseClusterEngine.auroraPostgres({ version: rds.AuroraPostgresEngineVersion.of("16.6", "16") }),
      writer: rds.ClusterInstance.serverlessV2("Writer"),
      readers: after ? [] : [rds.ClusterInstance.serverlessV2("Reader")],
    }),
  "secret-gets-a-description": (s, after) => new secrets.Secret(s, "Login", after ? { description: "for the partner" } : {}),
  "secret-depends-on-a-repeated-call": (s, after) => {
    const read = new custom.AwsCustomResource(s, "Read", {
      onUpdate: {
        service: "SSM",
        action: "GetParameter",
        parameters: { Name: "/host" },
        physicalResourceId: custom.PhysicalResourceId.of(after ? "2" : "1"),
      },
      policy: custom.AwsCustomResourcePolicy.fromSdkCalls({ resources: ["*"] }),
    });
    const secretStringTemplate = s.toJsonString({ host: read.getResponseField("Parameter.Value") });
    new secrets.Secret(s, "Login", { generateSecretString: { generateStringKey: "password", secretStringTemplate } });
  },
  "instance-gets-another-size": (s, after) => host(s, after ? { instanceType: size("t3.large") } : {}),
  "instance-gets-another-script": (s, after) => host(s).addUserData(after ? "echo new" : "echo old"),
  "instance-is-renewed-with-its-script": (s, after) =>
    host(s, { userDataCausesReplacement: true }).addUserData(after ? "echo new" : "echo old"),
  "network-loses-a-gateway": (s, after) => network(s, after ? 1 : 2),
  "service-gets-a-new-image": (s, after) => {
    const taskDefinition = new ecs.FargateTaskDefinition(s, "Task", { cpu: after ? 512 : 256, memoryLimitMiB: 1024 });
    const logging = ecs.LogDrivers.awsLogs({ streamPrefix: "web" });
    taskDefinition.addContainer("Web", { image: ecs.ContainerImage.fromRegistry(after ? "nginx:2" : "nginx:1"), logging });
    new ecs.FargateService(s, "Service", {
      cluster: new ecs.Cluster(s, "Cluster", { vpc: network(s) }),
      taskDefinition,
      minHealthyPercent: 100,
    });
  },
  "api-gets-a-route": (s, after) => {
    const api = new apigateway.RestApi(s, "Api");
    api.root.addMethod("GET");
    if (after) {
      api.root.addResource("orders").addMethod("POST");
    }
  },
  "api-key-gets-a-description": (s, after) =>
    new apigateway.ApiKey(s, "Partner", after ? { description: "for the partner" } : {}),
  "state-machine-gets-a-step": (s, after) => {
    const first = new sfn.Pass(s, "Begin");
    new sfn.StateMachine(s, "Flow", {
      definitionBody: sfn.DefinitionBody.fromChainable(after ? first.next(new sfn.Pass(s, "End")) : first),
    });
  },
  "stream-gets-more-shards": (s, after) => new kinesis.Stream(s, "Clicks", { shardCount: after ? 2 : 1, ...destroy }),
  "file-system-is-tuned": (s, after) =>
    new efs.FileSystem(s, "Files", {
      vpc: network(s),
      ...destroy,
      ...(after ? { throughputMode: efs.ThroughputMode.ELASTIC } : {}),
    }),
  "parameter-is-renamed": (s, after) =>
    new ssm.StringParameter(s, "Level", { parameterName: after ? "/shop/log-level" : "/shop/level", stringValue: "info" }),
  "repository-scans-its-images": (s, after) => new ecr.Repository(s, "Images", { imageScanOnPush: after, ...destroy }),

  "function-reads-a-new-table": (s, after) => {
    const first = table(s, "First");
    worker(s, { environment: { TABLE: (after ? table(s, "Second") : first).tableName } });
  },
  "dead-letters-go-to-a-new-queue": (s, after) => {
    const first = queue(s, "First");
    queue(s, "Jobs", { deadLetterQueue: { queue: after ? queue(s, "Second") : first, maxReceiveCount: 3 } });
  },
  "table-is-removed": (s, after) => after || table(s, "Orders"),
  "audit-logs-are-renamed": (s, after) =>
    new logs.LogGroup(s, after ? "AuditLog" : "Audit", { retention: logs.RetentionDays.TEN_YEARS, ...destroy }),
  "group-of-users-gets-another-name": (s, after) =>
    new cognito.UserPool(s, "Users").addGroup("Admins", { groupName: after ? "administrators" : "admins" }),
  "api-key-is-renamed": (s, after) => new apigateway.ApiKey(s, after ? "Customer" : "Partner"),
  "instance-gets-a-new-image": (s, after) => host(s, { machineImage: image(after ? "2" : "1") }),
  "secret-gets-a-longer-password": (s, after) =>
    new secrets.Secret(s, "Login", { generateSecretString: { passwordLength: after ? 40 : 32 } }),
  "release-deletes-its-old-prefix": (s, after) => release(s, after, false),
};

/** withoutFlagReport removes the description of all feature flags from an assembly, of which it is the largest part. */
function withoutFlagReport(assembly: string): void {
  const file = join(assembly, "manifest.json");
  const manifest = JSON.parse(readFileSync(file, "utf8")) as { artifacts: Record<string, unknown> };
  delete manifest.artifacts["aws-cdk-lib/feature-flag-report"];
  writeFileSync(file, JSON.stringify(manifest));
}

const context = { ...require("aws-cdk-lib/recommended-feature-flags.json"), "aws:cdk:enable-path-metadata": true };

for (const [name, edit] of Object.entries(edits)) {
  for (const version of ["before", "after"]) {
    const app = new App({ outdir: join(process.argv[2], name, version), context, stackTraces: false, treeMetadata: false });
    const stack = new Stack(app, "S", { env: { region: "us-east-1" } });
    new sns.Topic(stack, "Stays");
    edit(stack, version === "after");
    withoutFlagReport(app.synth().directory);
  }
}
