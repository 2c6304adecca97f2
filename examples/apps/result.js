const { aws_ssm: ssm } = require("aws-cdk-lib");

/**
 * Puts what an app has come to into the parameter /apps/NAME. With the context value "broken" something fails after that.
 * @param {import("constructs").Construct} scope
 * @param {string} name
 * @param {string} value
 */
exports.result = (scope, name, value) => {
  const result = new ssm.StringParameter(scope, "Result", { parameterName: `/apps/${name}`, stringValue: value });
  if (scope.node.tryGetContext("broken")) {
    new ssm.StringParameter(scope, "Broken", { stringValue: "{{resolve:ssm:/apps/missing}}" }).node.addDependency(result);
  }
};
