// A function that esbuild bundles, and a file that a command makes when it is published.
import { createHash } from "node:crypto";
import { App, aws_lambda as lambda, aws_lambda_nodejs as nodejs, Stack } from "aws-cdk-lib";
import { result } from "../result";

const stack = new Stack(new App(), "Bundling");
const message: string = stack.node.getContext("message");
const greeter = new nodejs.NodejsFunction(stack, "Greeter", {
  entry: "handler.ts",
  runtime: lambda.Runtime.NODEJS_22_X,
  bundling: { define: { MESSAGE: JSON.stringify(message) } },
});
const page = stack.synthesizer.addFileAsset({
  sourceHash: createHash("sha256").update(message).digest("hex"),
  executable: ["sh", "-c", 'printf %s "$0" > page.txt && echo page.txt', message],
});
result(stack, "bundling", `${message} ${greeter.functionName} ${page.objectKey}`);
