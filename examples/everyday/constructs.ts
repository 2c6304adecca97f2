// Synthesizes the apps for the tests that need one real construct, and not a whole life, into OUT/{eks,pipeline,product,validated}.
//
//   cd examples/orders && NODE_PATH=node_modules node --import tsx ../everyday/constructs.ts OUT
import { join } from "node:path";
import * as cdk from "aws-cdk-lib";

const apps: Record<string, (app: cdk.App) => void> = {
  eks(app) {
    const stack = new cdk.Stack(app, "Eks");
    const layer = "arn:aws:lambda:us-east-1:111122223333:layer:kubectl:1";
    const cluster = new cdk.aws_eks.Cluster(stack, "Cluster", {
      version: cdk.aws_eks.KubernetesVersion.V1_33,
      kubectlLayer: cdk.aws_lambda.LayerVersion.fromLayerVersionArn(stack, "Kubectl", layer),
    });
    cluster.addManifest("Shop", { apiVersion: "v1", kind: "Namespace", metadata: { name: "shop" } });
    cluster.addServiceAccount("Orders");
  },
  pipeline(app) {
    const stack = new cdk.Stack(app, "Pipeline", { stackName: "delivery" });
    const input = cdk.pipelines.CodePipelineSource.s3(new cdk.aws_s3.Bucket(stack, "Source"), "app.zip");
    const synth = new cdk.pipelines.ShellStep("Synth", { input, commands: ["npx cdk synth"] });
    new cdk.pipelines.CodePipeline(stack, "Pipeline", { synth });
  },
  product(app) {
    const stack = new cdk.Stack(app, "Catalog");
    new cdk.aws_sqs.Queue(new cdk.aws_servicecatalog.ProductStack(stack, "Product"), "Queue");
  },
  validated(app) {
    new cdk.aws_sqs.Queue(new cdk.Stack(app, "Clean"), "Queue");
    for (const severity of ["warning", "error"]) {
      const stack = new cdk.Stack(app, severity);
      new cdk.aws_sqs.CfnQueue(stack, "Queue");
      const queue = { resourceLogicalId: "Queue", templatePath: join(app.outdir, stack.templateFile), locations: [] };
      const violations = [{ ruleName: "TLS", description: "The queue accepts HTTP.", severity, violatingResources: [queue] }];
      cdk.Validations.of(app).addPlugins({ name: severity, validate: () => ({ success: severity !== "error", violations }) });
    }
  },
};

const context = { ...require("aws-cdk-lib/recommended-feature-flags.json"), "@aws-cdk/core:failSynthOnValidationErrors": false };

for (const [name, build] of Object.entries(apps)) {
  const app = new cdk.App({ outdir: join(process.argv[2], name), context, stackTraces: false, autoSynth: false });
  build(app);
  app.synth();
}
