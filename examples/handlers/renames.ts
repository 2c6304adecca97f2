// Synthesizes two versions of an app into OUT/MODE-{first,second}. The second renames a table and a bucket, and moves them to another stack.
//
//   cd examples/orders && NODE_PATH=node_modules node --import tsx ../handlers/renames.ts OUT ACCOUNT
import { join } from "node:path";
import { App, aws_dynamodb as dynamodb, RemovalPolicy, Stack, aws_s3 as s3, aws_sqs as sqs } from "aws-cdk-lib";

const [out, account] = process.argv.slice(2);
const versions = {
  first: { owner: "Giver", table: "Orders", bucket: "Uploads" },
  second: { owner: "Taker", table: "Purchases", bucket: "Files" },
};
for (const mode of ["direct", "inbox"]) {
  for (const [version, { owner, table, bucket }] of Object.entries(versions)) {
    const app = new App({ outdir: join(out, `${mode}-${version}`), stackTraces: false, treeMetadata: false, autoSynth: false });
    for (const name of ["Giver", "Taker"]) {
      const stack = new Stack(app, name, { stackName: `${name}-${mode}`, env: { account, region: "us-east-1" } });
      new sqs.Queue(stack, "Rest");
      if (name === owner) {
        const removalPolicy = RemovalPolicy.DESTROY;
        const partitionKey = { name: "id", type: dynamodb.AttributeType.STRING };
        new dynamodb.Table(stack, table, { tableName: `renames-${mode}`, partitionKey, removalPolicy });
        new s3.Bucket(stack, bucket, { bucketName: `renames-${mode}`, autoDeleteObjects: true, removalPolicy });
      }
    }
    app.synth();
  }
}
