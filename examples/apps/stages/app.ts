// Two stages of two stacks each: one has a topic, the other subscribes to it.
import { App, Stack, Stage, aws_sns as sns, aws_sqs as sqs, aws_sns_subscriptions as subscriptions, Tags } from "aws-cdk-lib";
import { result } from "../result";

const app = new App();
for (const name of ["Test", "Prod"]) {
  const stage = new Stage(app, name);
  Tags.of(stage).add("stage", name);
  const orders = new sns.Topic(new Stack(stage, "Orders"), "Placed");
  const shipping = new Stack(stage, "Shipping");
  orders.addSubscription(new subscriptions.SqsSubscription(new sqs.Queue(shipping, "Waiting")));
  if (name === "Prod") {
    result(shipping, "stages", `${app.node.getContext("message")} ${orders.topicName}`);
  }
}
