// Synthesizes the apps that are named, with their constructs in several places, into OUT/NAME/FORM/{stages,dev,prod}. The assembly `stages`
// has both environments as Stages. The other two have one environment each, with its name in the names of the stacks.
//
//   cd examples/orders && NODE_PATH=node_modules node --import tsx ../everyday/moves.ts OUT NAME…
import { join } from "node:path";
import { App, Stack, Stage, aws_sqs as sqs } from "aws-cdk-lib";
import { Construct } from "constructs";
import { containers } from "./containers";
import { data } from "./data";
import { identity } from "./identity";
import { networks } from "./networks";
import type { Apps } from "./parts";
import { serverless } from "./serverless";
import { web } from "./web";

const apps: Apps = { ...containers, ...data, ...identity, ...networks, ...serverless, ...web };

/** Form says where the constructs of an app are. */
interface Form {
  /** The ID of the construct around them. Without one, they are directly in the stack. */
  construct?: string;
  /** That construct is in the stack Core, and not in Shop. */
  moved?: boolean;
  /** The app has its everyday change. */
  changed?: boolean;
}

const forms: Record<string, Form> = {
  first: {},
  wrapped: { construct: "Wrapper" },
  renamed: { construct: "Renamed" },
  moved: { construct: "Wrapper", moved: true },
  changed: { construct: "Wrapper", changed: true },
  "renamed-changed": { construct: "Renamed", changed: true },
};

const region = "us-east-1";
const dev = { account: "111111111111", region };
const prod = { account: "222222222222", region };

const context = {
  ...require("aws-cdk-lib/recommended-feature-flags.json"),
  "aws:cdk:enable-path-metadata": true,
  [`availability-zones:account=${dev.account}:region=${region}`]: [`${region}a`, `${region}b`],
  [`availability-zones:account=${prod.account}:region=${region}`]: [`${region}a`, `${region}b`],
};

/** addStacks adds the stacks of one environment. The queue Stays is outside the construct, and never moves. */
function addStacks(parent: Stage, suffix: string, env: typeof dev, name: string, form: Form): void {
  const shop = new Stack(parent, `Shop${suffix}`, { env });
  new sqs.Queue(shop, "Stays");
  const stack = form.moved ? new Stack(parent, `Core${suffix}`, { env }) : shop;
  // An app uses its stack only as a scope, so any construct will do.
  const scope = form.construct ? (new Construct(stack, form.construct) as Stack) : stack;
  apps[name](scope, { changed: form.changed ?? false, failsItself: () => false });
}

function synthesize(outdir: string, fill: (app: App) => void): void {
  const app = new App({ outdir, context, stackTraces: false, treeMetadata: false, autoSynth: false });
  fill(app);
  app.synth();
}

const [out, ...chosen] = process.argv.slice(2);
for (const name of chosen) {
  for (const [formName, form] of Object.entries(forms)) {
    const dir = join(out, name, formName);
    synthesize(join(dir, "stages"), (app) => {
      addStacks(new Stage(app, "Dev"), "", dev, name, form);
      addStacks(new Stage(app, "Prod"), "", prod, name, form);
    });
    synthesize(join(dir, "dev"), (app) => addStacks(app, "-dev", dev, name, form));
    synthesize(join(dir, "prod"), (app) => addStacks(app, "-prod", prod, name, form));
  }
}
