// Synthesizes versions of an app whose bucket has autoDeleteObjects into OUT/{first,moved,released}.
//
//   cd examples/orders && NODE_PATH=node_modules node --import tsx ../handlers/moves.ts OUT ACCOUNT
import { join } from "node:path";
import { App, RemovalPolicy, Stack, aws_s3 as s3, aws_sqs as sqs } from "aws-cdk-lib";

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
