// ECS services. The slow account of the tests fails every deployment of an image with the tag "fails-late".
import {
  Duration,
  aws_ecs as ecs,
  aws_logs as logs,
  NestedStack,
  aws_ecs_patterns as patterns,
  aws_applicationautoscaling as scaling,
  aws_sqs as sqs,
  aws_ssm as ssm,
  triggers,
} from "aws-cdk-lib";
import type { Construct } from "constructs";
import { type Apps, handler, network, publicNetwork } from "./parts";

const image = (tag: string) => ecs.ContainerImage.fromRegistry(`registry.example/shop:${tag}`);

const logging = (scope: Construct) =>
  ecs.LogDrivers.awsLogs({ streamPrefix: "shop", logGroup: new logs.LogGroup(scope, "Logs") });

function service(scope: Construct, container: ecs.ContainerDefinitionOptions, props: Partial<ecs.FargateServiceProps> = {}) {
  const taskDefinition = new ecs.FargateTaskDefinition(scope, "Task");
  taskDefinition.addContainer("Shop", container);
  const cluster = new ecs.Cluster(scope, "Cluster", { vpc: network(scope) });
  return new ecs.FargateService(scope, "Service", { cluster, taskDefinition, minHealthyPercent: 100, ...props });
}

export const containers: Apps = {
  "fargate-behind-balancer"(stack, { changed }) {
    const web = new patterns.ApplicationLoadBalancedFargateService(stack, "Web", {
      vpc: publicNetwork(stack),
      assignPublicIp: true,
      minHealthyPercent: 100,
      taskImageOptions: { image: image(changed ? "2" : "1"), logDriver: logging(stack) },
    });
    web.service
      .autoScaleTaskCount({ maxCapacity: changed ? 8 : 4 })
      .scaleOnCpuUtilization("Cpu", { targetUtilizationPercent: 60 });
  },

  // The old tasks need the old parameter and the old queue until the new tasks have taken over.
  "fargate-new-dependencies"(stack, { changed }) {
    const setting = new ssm.StringParameter(stack, changed ? "Endpoint" : "Host", { stringValue: "db.shop.example" });
    const queue = new sqs.Queue(stack, changed ? "Orders" : "Jobs");
    const { taskDefinition } = service(stack, {
      image: image(changed ? "2" : "1"),
      secrets: { DATABASE: ecs.Secret.fromSsmParameter(setting) },
      environment: { QUEUE: queue.queueUrl },
    });
    queue.grantConsumeMessages(taskDefinition.taskRole);
  },

  "fargate-added-queue"(stack, { changed }) {
    const environment = changed ? { QUEUE: new sqs.Queue(stack, "Jobs").queueUrl } : undefined;
    service(stack, { image: image(changed ? "2" : "1"), environment });
  },

  "fargate-circuit-breaker"(stack, { changed, failsItself }) {
    const setting = new ssm.StringParameter(stack, changed ? "Endpoint" : "Host", { stringValue: "db.shop.example" });
    const tag = changed ? "2" : "1";
    const container = {
      image: image(failsItself() ? "fails-late" : tag),
      secrets: { DATABASE: ecs.Secret.fromSsmParameter(setting) },
    };
    service(stack, container, { circuitBreaker: { rollback: true } });
  },

  // The check must meet the new tasks.
  "fargate-smoke-test"(stack, { changed }) {
    const release = changed ? "2" : "1";
    const web = service(stack, { image: image(release) });
    new triggers.Trigger(stack, "Smoke", { handler: handler(stack, "Check", { environment: { release } }), executeAfter: [web] });
  },

  // The old service must run until the one in the nested stack does.
  "fargate-moved-service"(stack, { changed }) {
    const vpc = network(stack);
    const scope = changed ? new NestedStack(stack, "Backend") : stack;
    const cluster = new ecs.Cluster(scope, "Cluster", { vpc });
    const taskDefinition = new ecs.FargateTaskDefinition(scope, "Task");
    taskDefinition.addContainer("Shop", { image: image("1") });
    new ecs.FargateService(scope, "Service", { cluster, taskDefinition, minHealthyPercent: 100 });
  },

  "fargate-scheduled-task"(stack, { changed }) {
    new patterns.ScheduledFargateTask(stack, "Report", {
      vpc: network(stack),
      subnetSelection: { subnetGroupName: "inner" },
      schedule: scaling.Schedule.rate(Duration.hours(changed ? 6 : 24)),
      scheduledFargateTaskImageOptions: { image: image(changed ? "2" : "1"), logDriver: logging(stack) },
    });
  },
};
