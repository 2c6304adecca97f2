// VPCs, security groups, load balancers and instances.
import { aws_autoscaling as autoscaling, aws_ec2 as ec2, aws_elasticloadbalancingv2 as elb, aws_logs as logs } from "aws-cdk-lib";
import { type Apps, certificate, isolated, network } from "./parts";

const linux = () => ec2.MachineImage.genericLinux({ "us-east-1": "ami-12c6146b" });

export const networks: Apps = {
  "vpc-with-nat"(stack, { changed }) {
    const vpc = new ec2.Vpc(stack, "Vpc", { maxAzs: 2, natGateways: 1 });
    if (changed) {
      vpc.addGatewayEndpoint("S3", { service: ec2.GatewayVpcEndpointAwsService.S3 });
    }
  },

  "vpc-flow-logs"(stack, { changed }) {
    const destination = ec2.FlowLogDestination.toCloudWatchLogs(new logs.LogGroup(stack, "Flows"));
    network(stack).addFlowLog("Log", {
      destination,
      trafficType: changed ? ec2.FlowLogTrafficType.ALL : ec2.FlowLogTrafficType.REJECT,
    });
  },

  "dual-stack-vpc"(stack, { changed }) {
    const vpc = new ec2.Vpc(stack, "Vpc", { maxAzs: 2, natGateways: 1, ipProtocol: ec2.IpProtocol.DUAL_STACK });
    const web = new ec2.SecurityGroup(stack, "Web", { vpc });
    web.addIngressRule(ec2.Peer.anyIpv4(), ec2.Port.HTTPS);
    if (changed) {
      web.addIngressRule(ec2.Peer.anyIpv6(), ec2.Port.HTTPS);
    }
  },

  "vpn-gateway"(stack, { changed }) {
    const subnetConfiguration = (changed ? ["inner", "office"] : ["inner"]).map((name) => ({ name, cidrMask: 24, ...isolated }));
    network(stack, { subnetConfiguration, vpnGateway: true, vpnRoutePropagation: [isolated] });
  },

  "closed-security-groups"(stack, { changed }) {
    const vpc = network(stack);
    const [web, api, database] = ["Web", "Api", "Database"].map(
      (id) => new ec2.SecurityGroup(stack, id, { vpc, allowAllOutbound: false }),
    );
    web.addIngressRule(ec2.Peer.ipv4("10.0.0.0/8"), ec2.Port.HTTPS);
    web.connections.allowTo(api, ec2.Port.tcp(8080));
    if (changed) {
      web.addIngressRule(ec2.Peer.ipv4("192.168.0.0/16"), ec2.Port.HTTPS);
      api.connections.allowTo(database, ec2.Port.POSTGRES);
    }
  },

  "two-certificates"(stack, { changed }) {
    const listener = new elb.ApplicationLoadBalancer(stack, "Balancer", { vpc: network(stack) }).addListener("Https", {
      port: 443,
      certificates: (changed ? ["www", "api", "admin"] : ["www", "api"]).map((host) => certificate(stack, host)),
      defaultAction: elb.ListenerAction.fixedResponse(404),
    });
    const conditions = [elb.ListenerCondition.pathPatterns([changed ? "/healthz" : "/health"])];
    listener.addAction("Health", { priority: 10, conditions, action: elb.ListenerAction.fixedResponse(200) });
  },

  "auto-scaling-group"(stack, { changed }) {
    const vpc = network(stack);
    const group = new autoscaling.AutoScalingGroup(stack, "Fleet", {
      vpc,
      machineImage: linux(),
      instanceType: new ec2.InstanceType(changed ? "t3.medium" : "t3.small"),
      maxCapacity: changed ? 4 : 2,
    });
    new elb.NetworkLoadBalancer(stack, "Balancer", { vpc })
      .addListener("Tcp", { port: 80 })
      .addTargets("Fleet", { port: 80, targets: [group] });
  },

  instance(stack, { changed }) {
    const instanceType = new ec2.InstanceType(changed ? "t3.small" : "t3.micro");
    new ec2.Instance(stack, "Host", { vpc: network(stack), machineImage: linux(), instanceType, ssmSessionPermissions: true });
  },
};
