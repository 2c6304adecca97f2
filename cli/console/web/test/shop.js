// A small app, as the CDK would have synthesized it.
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

/** @typedef {Record<string, [type: string, properties: object, ...after: string[]]>} Constructs */

const arn = (/** @type {string} */ id) => ({ "Fn::GetAtt": [id, "Arn"] });
const policy = (/** @type {object} */ statement) => ({ Version: "2012-10-17", Statement: [{ Effect: "Allow", ...statement }] });
const lambdaRole = { AssumeRolePolicyDocument: policy({ Action: "sts:AssumeRole", Principal: { Service: "lambda.amazonaws.com" } }) };
const code = { Runtime: "nodejs22.x", Handler: "index.handler", Code: { ZipFile: "exports.handler = async () => {}" } };
const table = {
  BillingMode: "PAY_PER_REQUEST",
  KeySchema: [{ AttributeName: "id", KeyType: "HASH" }],
  AttributeDefinitions: [{ AttributeName: "id", AttributeType: "S" }],
};
const metric = { Namespace: "AWS/Lambda", MetricName: "Errors", Statistic: "Sum", Period: 60 };
const alarm = { ...metric, AlarmName: "errors", ComparisonOperator: "GreaterThanThreshold", Threshold: 0, EvaluationPeriods: 1 };

/**
 * @param {number} version the second has a queue whose name is taken; the third deletes the other queue, allows more and has an alarm
 * @returns {Record<string, Constructs>}
 */
const stacks = (version) => ({
  ShopData: {
    Orders: ["DynamoDB::Table", table],
    ...(version < 3 && { Receipts: ["SQS::Queue", { QueueName: "receipts" }] }),
  },
  ShopApi: {
    Jobs: ["SQS::Queue", { VisibilityTimeout: 60 * version }],
    Alerts: ["SNS::Topic", {}],
    "Checkout/Role": ["IAM::Role", lambdaRole],
    "Checkout/Policy": [
      "IAM::Policy",
      {
        PolicyName: "jobs",
        Roles: [{ Ref: "CheckoutRole" }],
        PolicyDocument: policy({ Action: version < 3 ? "sqs:*" : ["sqs:*", "kms:Decrypt"], Resource: arn("Jobs") }),
      },
    ],
    Checkout: [
      "Lambda::Function",
      { ...code, Role: arn("CheckoutRole"), MemorySize: 256 * version, Environment: { Variables: { KEY: { Ref: "Key" } } } },
      "CheckoutPolicy",
    ],
    "Checkout/Url": ["Lambda::Url", { TargetFunctionArn: arn("Checkout"), AuthType: "AWS_IAM" }],
    "Checkout/Jobs": ["Lambda::EventSourceMapping", { FunctionName: { Ref: "Checkout" }, EventSourceArn: arn("Jobs") }],
    ...(version === 3 && { Archive: ["DynamoDB::Table", table], Errors: ["CloudWatch::Alarm", alarm] }),
    ...(version === 2 && {
      "Mail/Templates": ["S3::Bucket", {}],
      "Mail/Outbox": ["SQS::Queue", { QueueName: "receipts" }, "Checkout"],
      "Mail/Alerts": ["SNS::Subscription", { TopicArn: { Ref: "Alerts" }, Protocol: "sqs", Endpoint: arn("MailOutbox") }],
    }),
  },
});

/**
 * Writes the template of a stack, and returns its artifact.
 * @param {string} dir
 * @param {string} path of the stack in the app
 * @param {Constructs} constructs
 * @param {number} version
 * @param {{ Parameters?: object, Outputs?: object }} [sections]
 */
function artifact(dir, path, constructs, version, sections) {
  /** @type {Record<string, object>[]} */
  const [Resources, metadata] = [{}, {}];
  for (const [i, [inner, [type, Properties, ...DependsOn]]] of Object.entries(constructs).entries()) {
    const id = inner.replace("/", "");
    Resources[id] = { Type: `AWS::${type}`, Properties, DependsOn };
    metadata[`/${path}/${inner}/Resource`] = [
      { type: "aws:cdk:logicalId", data: id },
      { type: "aws:cdk:creationStack", data: [`new Shop (/ci/lib/shop.ts:${12 + 5 * i}:5)`] },
    ];
  }
  const Parameters = { Key: { Type: "String", NoEcho: true, Default: `correct-horse-${version}` }, ...sections?.Parameters };
  const templateFile = `${path.replace("/", "-")}.json`;
  write(dir, `cdk.out/${templateFile}`, JSON.stringify({ ...sections, Resources, Parameters }));
  return { type: "aws:cloudformation:stack", displayName: path, properties: { templateFile }, metadata };
}

/** @param {string} dir @param {string} file @param {string} text */
function write(dir, file, text) {
  mkdirSync(dirname(join(dir, file)), { recursive: true });
  writeFileSync(join(dir, file), text);
}

/** @param {string} dir @param {object} artifacts */
function manifest(dir, artifacts) {
  write(dir, "lib/shop.ts", "");
  write(dir, "cdk.out/manifest.json", JSON.stringify({ version: "48.0.0", artifacts }));
}

/** @param {string} dir @param {number} version */
export function synthesize(dir, version) {
  const { ShopData, ShopApi } = stacks(version);
  const environment = "aws://unknown-account/unknown-region";
  manifest(dir, {
    ShopData: { ...artifact(dir, "ShopData", ShopData, version), environment },
    ShopApi: { ...artifact(dir, "ShopApi", ShopApi, version), environment, dependencies: ["ShopData"] },
  });
}

/** The same app in three environments of two accounts, with outputs and an export. @param {string} dir @param {number} version */
export function synthesizeStages(dir, version) {
  const { ShopData, ShopApi } = stacks(version);
  const stages = { Dev: "111122223333/eu-west-1", Prod: "444455556666/eu-west-1", ProdUs: "444455556666/us-east-2" };
  const artifacts = Object.entries(stages).flatMap(([stage, place]) => {
    const [environment, generated] = [`aws://${place}`, "ExportsOutputRefOrdersA9B65338D3E7C34F"];
    const Name = `${stage}-Data:${generated}`;
    const data = { Outputs: { [generated]: { Value: { Ref: "Orders" }, Export: { Name } }, OrdersArn: { Value: arn("Orders") } } };
    const api = {
      Parameters: { Stage: { Type: "String", Default: "blue", Description: "The alias that gets the traffic" } },
      Outputs: {
        ApiUrl: { Value: { "Fn::GetAtt": ["CheckoutUrl", "FunctionUrl"] }, Description: "The public endpoint" },
        Table: { Value: { "Fn::ImportValue": Name } },
      },
    };
    return [
      [`${stage}-Data`, { ...artifact(dir, `${stage}/Data`, ShopData, version, data), environment }],
      [`${stage}-Api`, { ...artifact(dir, `${stage}/Api`, ShopApi, version, api), environment, dependencies: [`${stage}-Data`] }],
    ];
  });
  manifest(dir, Object.fromEntries(artifacts));
}
