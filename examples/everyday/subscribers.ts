// Synthesizes three stacks that subscribe to a bucket which none of them owns, into OUT/VERSION. The last one does so in a nested stack.
//
//   cd examples/orders && NODE_PATH=node_modules node --import tsx ../everyday/subscribers.ts OUT BUCKET
import { join } from "node:path";
import { App, NestedStack, aws_s3_notifications as notifications, Stack, aws_s3 as s3, aws_sqs as sqs } from "aws-cdk-lib";

/** The folders for which each stack is notified, by version. */
const versions = { none: [], first: ["first"], added: ["first", "added"], changed: ["first", "changed"] };

const [out, bucketName] = process.argv.slice(2);
for (const [version, folders] of Object.entries(versions)) {
  const app = new App({ outdir: join(out, version), stackTraces: false, treeMetadata: false, autoSynth: false });
  for (const name of ["Images", "Sounds", "Videos"]) {
    const stack = new Stack(app, name);
    const scope = name === "Videos" ? new NestedStack(stack, "Inner") : stack;
    const queue = new sqs.Queue(scope, "Jobs");
    const bucket = s3.Bucket.fromBucketName(scope, "Uploads", bucketName);
    for (const folder of folders) {
      const filter = { prefix: `${name}/${folder}` };
      bucket.addEventNotification(s3.EventType.OBJECT_CREATED, new notifications.SqsDestination(queue), filter);
    }
  }
  app.synth();
}
