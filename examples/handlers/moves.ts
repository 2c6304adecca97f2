// Synthesizes versions of an app whose bucket has autoDeleteObjects into OUT/{first,moved,released}.
// OUT/MODE-{plain,wrapped} have a bucket with notifications, before and after it is wrapped in a construct.
//
//   cd examples/orders && NODE_PATH=node_modules node --import tsx ../handlers/moves.ts OUT ACCOUNT
import { join } from "node:path";
import { App, aws_s3_notifications as notifications, RemovalPolicy, Stack, aws_s3 as s3, aws_sqs as sqs } from "aws-cdk-lib";
import { Construct } from "constructs";

const [out, account] = process.argv.slice(2);
for (const [variant, owner] of Object.entries({ first: "Giver", moved: "Taker", released: "" })) {
  const app = new App({ outdir: join(out, variant), stackTraces: false, treeMetadata: false, autoSynth: false });
  for (const name of ["Giver", "Taker"]) {
    const stack = new Stack(app, name, { env: { account, region: "us-east-1" } });
    new sqs.Queue(stack, "Rest", { queueName: `moves-${name}` });
    if (name === owner) {
      new s3.Bucket(stack, "Files", { bucketName: "moves-files", autoDeleteObjects: true, removalPolicy: RemovalPolicy.DESTROY });
    }
  }
  app.synth();
}

for (const mode of ["direct", "plane"]) {
  for (const variant of ["plain", "wrapped"]) {
    const app = new App({
      outdir: join(out, `${mode}-${variant}`),
      stackTraces: false,
      autoSynth: false,
      context: { "aws:cdk:enable-path-metadata": true },
    });
    const stack = new Stack(app, `web-${mode}`, { env: { account, region: "us-east-1" } });
    const scope = variant === "wrapped" ? new Construct(stack, "Storage") : stack;
    const bucket = new s3.Bucket(scope, "Files", {
      bucketName: `wrapped-${mode}`,
      autoDeleteObjects: true,
      removalPolicy: RemovalPolicy.DESTROY,
    });
    bucket.addObjectCreatedNotification(
      new notifications.SqsDestination(new sqs.Queue(scope, "Events", { queueName: `wrapped-${mode}` })),
    );
    app.synth();
  }
}
