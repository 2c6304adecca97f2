// Two container images: one in an archive of `docker save` (context "archive"), one that a command names.
const { App, aws_ecr_assets: assets, Stack } = require("aws-cdk-lib");
const { result } = require("../result");

const stack = new Stack(new App(), "Images");
const message = stack.node.getContext("message");
const server = new assets.TarballImageAsset(stack, "Server", { tarballFile: stack.node.getContext("archive") });
const worker = stack.synthesizer.addDockerImageAsset({
  sourceHash: `worker-${message}`,
  executable: ["echo", `worker:${message}`],
});
result(stack, "images", `${message} ${server.imageTag} ${worker.imageTag}`);
