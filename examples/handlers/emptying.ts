// Synthesizes versions of an app with one bucket into OUT/VERSION. In most of them, the bucket has autoDeleteObjects.
//
//   cd examples/orders && NODE_PATH=node_modules node --import tsx ../handlers/emptying.ts OUT ACCOUNT
import { join } from "node:path";
import { App, type CfnResource, RemovalPolicy, Stack, aws_s3 as s3, aws_ssm as ssm } from "aws-cdk-lib";

interface Version {
  construct: string;
  logicalId: string;
  autoDeleteObjects: boolean;
  fails?: boolean;
}

const versions: Record<string, Version> = {
  plain: { construct: "Files", logicalId: "Files", autoDeleteObjects: false },
  failing: { construct: "Files", logicalId: "Files", autoDeleteObjects: true, fails: true },
  auto: { construct: "Files", logicalId: "Files", autoDeleteObjects: true },
  pinned: { construct: "Uploads", logicalId: "Files", autoDeleteObjects: true },
  moved: { construct: "Documents", logicalId: "Documents", autoDeleteObjects: true },
};

const [out, account] = process.argv.slice(2);
for (const [name, { construct, logicalId, autoDeleteObjects, fails }] of Object.entries(versions)) {
  const app = new App({ outdir: join(out, name), stackTraces: false, treeMetadata: false, autoSynth: false });
  const stack = new Stack(app, "Emptying", { env: { account, region: "us-east-1" } });
  const removalPolicy = autoDeleteObjects ? RemovalPolicy.DESTROY : RemovalPolicy.RETAIN;
  const bucket = new s3.Bucket(stack, construct, { bucketName: "emptying-files", autoDeleteObjects, removalPolicy });
  (bucket.node.defaultChild as CfnResource).overrideLogicalId(logicalId);
  if (fails) {
    const last = new ssm.CfnParameter(stack, "Taken", { name: "/taken-before-emptying", type: "String", value: "ours" });
    last.node.addDependency(bucket);
  }
  app.synth();
}
