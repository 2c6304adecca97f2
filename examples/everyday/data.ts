// Databases, buckets and other stores.
import {
  Duration,
  aws_docdb as docdb,
  aws_dynamodb as dynamodb,
  aws_ec2 as ec2,
  aws_ecr as ecr,
  aws_efs as efs,
  aws_kinesisfirehose as firehose,
  aws_kms as kms,
  aws_rds as rds,
  aws_s3 as s3,
  aws_secretsmanager as secretsmanager,
  aws_ssm as ssm,
} from "aws-cdk-lib";
import { type Apps, handler, isolated, network } from "./parts";

const key = (name: string) => ({ name, type: dynamodb.AttributeType.STRING });

const postgres = () => rds.DatabaseInstanceEngine.postgres({ version: rds.PostgresEngineVersion.VER_16 });

export const data: Apps = {
  "table-v2"(stack, { changed }) {
    const table = new dynamodb.TableV2(stack, "Orders", { partitionKey: key("id") });
    if (changed) {
      table.addGlobalSecondaryIndex({ indexName: "byCustomer", partitionKey: key("customer") });
    }
    table.grantReadData(handler(stack, "Api"));
  },

  "table-scaling"(stack, { changed }) {
    const table = new dynamodb.Table(stack, "Sessions", {
      partitionKey: key("id"),
      timeToLiveAttribute: "expires",
    });
    const capacity = table.autoScaleReadCapacity({ minCapacity: 5, maxCapacity: changed ? 100 : 50 });
    capacity.scaleOnUtilization({ targetUtilizationPercent: changed ? 60 : 70 });
  },

  "bucket-lifecycle"(stack, { changed }) {
    new s3.Bucket(stack, "Archive", {
      versioned: true,
      encryptionKey: new kms.Key(stack, "Key", { alias: "archive", enableKeyRotation: true }),
      lifecycleRules: [{ id: "old", expiration: Duration.days(changed ? 730 : 365) }],
      cors: changed ? [{ allowedMethods: [s3.HttpMethods.GET], allowedOrigins: ["https://shop.example"] }] : undefined,
    });
  },

  "delivery-stream"(stack, { changed }) {
    const bufferingInterval = Duration.seconds(changed ? 60 : 300);
    const destination = new firehose.S3Bucket(new s3.Bucket(stack, "Lake"), {
      bufferingInterval,
      loggingConfig: new firehose.DisableLogging(),
    });
    new firehose.DeliveryStream(stack, "Events", { destination });
  },

  repository(stack, { changed }) {
    const repository = new ecr.Repository(stack, "Images", { imageScanOnPush: changed });
    repository.addLifecycleRule({ maxImageCount: changed ? 50 : 20 });
  },

  settings(stack, { changed }) {
    const api = handler(stack, "Api");
    new secretsmanager.Secret(stack, "Token", { description: changed ? "The payment provider's token" : "A token" }).grantRead(
      api,
    );
    new ssm.StringParameter(stack, "Level", { stringValue: changed ? "debug" : "info" }).grantRead(api);
  },

  "file-system"(stack, { changed }) {
    const lifecyclePolicy = changed ? efs.LifecyclePolicy.AFTER_14_DAYS : efs.LifecyclePolicy.AFTER_30_DAYS;
    const files = new efs.FileSystem(stack, "Files", { vpc: network(stack), lifecyclePolicy });
    files.addAccessPoint("Media", { path: "/media" });
  },

  postgres(stack, { changed }) {
    const vpc = network(stack);
    const database = new rds.DatabaseInstance(stack, "Db", {
      vpc,
      vpcSubnets: isolated,
      engine: postgres(),
      backupRetention: Duration.days(changed ? 14 : 7),
      parameters: { log_statement: changed ? "all" : "ddl" },
    });
    database.connections.allowDefaultPortFrom(new ec2.SecurityGroup(stack, "Clients", { vpc }));
  },

  "postgres-rotation"(stack, { changed }) {
    const vpc = network(stack);
    const database = new rds.DatabaseInstance(stack, "Db", { vpc, vpcSubnets: isolated, engine: postgres() });
    database.addRotationSingleUser({ automaticallyAfter: Duration.days(changed ? 7 : 30) });
  },

  aurora(stack, { changed }) {
    new rds.DatabaseCluster(stack, "Db", {
      vpc: network(stack),
      vpcSubnets: isolated,
      engine: rds.DatabaseClusterEngine.auroraPostgres({ version: rds.AuroraPostgresEngineVersion.VER_16_8 }),
      writer: rds.ClusterInstance.serverlessV2("writer"),
      readers: changed ? [rds.ClusterInstance.serverlessV2("reader")] : [],
    });
  },

  documentdb(stack, { changed }) {
    new docdb.DatabaseCluster(stack, "Db", {
      vpc: network(stack),
      vpcSubnets: isolated,
      masterUser: { username: "shop" },
      instanceType: new ec2.InstanceType("t3.medium"),
      instances: changed ? 2 : 1,
      backup: { retention: Duration.days(changed ? 14 : 7) },
    });
  },
};
