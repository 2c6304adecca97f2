// A small app, as the CDK would have synthesized it.
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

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

/** @param {string} dir @param {number} version */
export function synthesize(dir, version) {
  for (const inner of ["cdk.out", "lib"]) mkdirSync(join(dir, inner), { recursive: true });
  /** @param {string} file @param {object} content */
  const write = (file, content) => writeFileSync(join(dir, "cdk.out", file), JSON.stringify(content));
  writeFileSync(join(dir, "lib/shop.ts"), "");
  const artifacts = Object.entries(stacks(version)).map(([stack, constructs], n) => {
    /** @type {Record<string, object>[]} */
    const [Resources, metadata] = [{}, {}];
    for (const [i, [path, [type, Properties, ...DependsOn]]] of Object.entries(constructs).entries()) {
      const id = path.replace("/", "");
      Resources[id] = { Type: `AWS::${type}`, Properties, DependsOn };
      metadata[`/${stack}/${path}/Resource`] = [
        { type: "aws:cdk:logicalId", data: id },
        { type: "aws:cdk:creationStack", data: [`new Shop (/ci/lib/shop.ts:${12 + 5 * i}:5)`] },
      ];
    }
    write(`${stack}.json`, { Resources, Parameters: { Key: { Type: "String", NoEcho: true, Default: `correct-horse-${version}` } } });
    const environment = "aws://unknown-account/unknown-region";
    return [
      stack,
      {
        type: "aws:cloudformation:stack",
        environment,
        properties: { templateFile: `${stack}.json` },
        metadata,
        dependencies: n ? ["ShopData"] : [],
      },
    ];
  });
  write("manifest.json", { version: "48.0.0", artifacts: Object.fromEntries(artifacts) });
}
