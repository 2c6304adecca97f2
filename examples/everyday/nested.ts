// Synthesizes each app that is named as a new nested stack, with the CDK's default removal policies, into OUT/NAME/FORM.
//
//   cd examples/orders && NODE_PATH=node_modules node --import tsx ../everyday/nested.ts OUT NAME…
import { join } from "node:path";
import { App, NestedStack, Stack, aws_sqs as sqs, aws_ssm as ssm } from "aws-cdk-lib";
import { containers } from "./containers";
import { data } from "./data";
import { identity } from "./identity";
import { networks } from "./networks";
import type { Apps } from "./parts";
import { serverless } from "./serverless";
import { web } from "./web";

const apps: Apps = { ...containers, ...data, ...identity, ...networks, ...serverless, ...web };

const env = { account: "111111111111", region: "us-east-1" };

const context = {
  ...require("aws-cdk-lib/recommended-feature-flags.json"),
  "aws:cdk:enable-path-metadata": true,
  [`availability-zones:account=${env.account}:region=${env.region}`]: [`${env.region}a`, `${env.region}b`],
};

/** failLast adds a parameter that takes the name of another new one, which no plan can know. It depends on everything else in its stack. */
function failLast(stack: Stack): void {
  const others = stack.node.children;
  const late = new ssm.CfnParameter(stack, "Late", { type: "String", value: "first" });
  new ssm.CfnParameter(stack, "Taken", { type: "String", value: "second", name: late.ref }).node.addDependency(...others);
}

const [out, ...chosen] = process.argv.slice(2);
for (const name of chosen) {
  for (const form of ["before", "nested-fails", "parent-fails", "corrected"]) {
    const app = new App({ outdir: join(out, name, form), context, stackTraces: false, treeMetadata: false, autoSynth: false });
    const parent = new Stack(app, "Shop", { env });
    new sqs.Queue(parent, "Stays");
    if (form !== "before") {
      // The rollback may delete this queue only after the nested stack that uses it is rolled back.
      const given = new sqs.Queue(parent, "Given");
      const nested = new NestedStack(parent, "Feature");
      new ssm.StringParameter(nested, "GivenUrl", { stringValue: given.queueUrl });
      apps[name](nested, { changed: false, failsItself: () => false });
      if (form !== "corrected") {
        failLast(form === "nested-fails" ? nested : parent);
      }
    }
    app.synth();
  }
}
