// Synthesizes the apps that are named, or all of them, into OUT/NAME/{first,changed,failing}, and prints the names of all apps.
// Without OUT, it only prints the names. With --wrapped, the versions are first and wrapped, which has the first one inside a construct.
// With --retaining, the only version is the first one, with the CDK's default removal policies.
// Loading the CDK takes longer than building an app, so one process builds them all.
//
//   cd examples/orders && NODE_PATH=node_modules node --import tsx ../everyday/synth.ts OUT [--wrapped | --retaining] [NAME…]
import { join } from "node:path";
import { App, RemovalPolicies, Stack, aws_ssm as ssm } from "aws-cdk-lib";
import { Construct } from "constructs";
import { containers } from "./containers";
import { data } from "./data";
import { identity } from "./identity";
import { networks } from "./networks";
import type { Apps } from "./parts";
import { serverless } from "./serverless";
import { web } from "./web";

const apps: Apps = { ...containers, ...data, ...identity, ...networks, ...serverless, ...web };

const context = {
  ...require("aws-cdk-lib/recommended-feature-flags.json"),
  "aws:cdk:enable-path-metadata": true,
};

/** failLast adds a parameter whose name is taken after the plan. It depends on everything else, so the whole change is rolled back. */
function failLast(stack: Stack): void {
  const others = stack.node.children;
  const last = new ssm.StringParameter(stack, "Taken", { parameterName: "/foreign/parameter", stringValue: "ours" });
  last.node.addDependency(...others);
}

const [out, ...chosen] = process.argv.slice(2).filter((argument) => !argument.startsWith("--"));
const retaining = process.argv.includes("--retaining");
const usual = process.argv.includes("--wrapped") ? ["first", "wrapped"] : ["first", "changed", "failing"];
const versions = retaining ? ["first"] : usual;
const wanted = chosen.length > 0 ? chosen : Object.keys(apps);
for (const name of out ? wanted : []) {
  for (const version of versions) {
    const app = new App({ outdir: join(out, name, version), context, stackTraces: false, treeMetadata: false, autoSynth: false });
    const stack = new Stack(app, name, { env: { region: "us-east-1" } });
    let needsFailure = version === "failing";
    // An app uses its stack only as a scope, so any construct will do.
    apps[name](version === "wrapped" ? (new Construct(stack, "Wrapper") as Stack) : stack, {
      changed: version === "changed" || version === "failing",
      failsItself: () => {
        needsFailure = false;
        return version === "failing";
      },
    });
    if (needsFailure) {
      failLast(stack);
    }
    if (!retaining) {
      RemovalPolicies.of(app).destroy();
    }
    app.synth();
  }
}
console.log(Object.keys(apps).sort().join("\n"));
