package gen

import "fmt"

// Published writes the eight scenarios of cdkd's published benchmarks to dir/NAME. They have the resource types and dependencies that the
// CDK's constructs produce. https://github.com/go-to-k/cdkd-bench-terraform, https://github.com/go-to-k/cdkd/blob/main/docs/benchmarks.md
func Published(dir string) ([]Spec, error) { return writeAll(dir, published()) }

func published() []entry {
	return []entry{
		{"wide", "48 resources without a reference", 1, publishedWide},
		{"serverless", "functions with a table, a queue, a topic, an API and a schedule", 1, publishedServerless},
		{"ec2", "three instances in a public subnet", 1, publishedInstances},
		{"webapp", "a network with a NAT gateway beside an API over functions", 1, publishedWebApp},
		{"ecs", "a service behind a load balancer", 1, publishedService},
		{"cloudfront-created", "a bucket behind a distribution", 1, publishedDistribution},
		{"cloudfront-deployed", "the same, to be waited for until it is deployed", 1, publishedDistribution},
		{"vpc-lambda-cloudfront", "functions in a network, a custom resource, and a distribution before them", 1, publishedSample},
	}
}

// SlowHour writes a stack that takes about an hour to deploy on AWS. It has OpenSearch domains that must be created one after another, and
// small groups of other resources that don't depend on them.
func SlowHour(dir string) (Spec, error) { return slowHour().write(dir, 1) }

func slowHour() entry {
	return entry{"slow-hour", "three search domains one after the other, beside small services", 1, func(a *app) {
		s := a.stack("SlowHour")
		services(s, 50)
		for i := range 3 {
			var after []option
			if i > 0 {
				after = append(after, dependsOn(fmt.Sprint("Domain", i-1)))
			}
			s.add(fmt.Sprint("Domain", i), "AWS::OpenSearchService::Domain", object{
				"EngineVersion": "OpenSearch_2.17", "ClusterConfig": object{"InstanceType": "t3.small.search", "InstanceCount": 1},
				"EBSOptions": object{"EBSEnabled": true, "VolumeType": "gp3", "VolumeSize": 10},
			}, append(after, deletionPolicy("Delete"))...)
		}
	}}
}

func publishedWide(a *app) {
	s := a.stack("PublishedWide")
	for i := range 8 {
		id := func(kind string) string { return fmt.Sprint(kind, i) }
		s.bucket(id("Bucket"), nil)
		s.table(id("Table"), "id", nil)
		s.queue(id("Queue"), nil)
		s.topic(id("Topic"), nil)
		s.parameterOf(id("Param"), "v")
		s.logGroup(id("LogGroup"), 7)
	}
}

func publishedServerless(a *app) {
	s := a.stack("PublishedServerless")
	s.table("Table", "id", nil)
	s.topic("Topic", nil)
	s.queue("Queue", nil)
	s.add("QueuePolicy", "AWS::SQS::QueuePolicy", object{"Queues": list{ref("Queue")}, "PolicyDocument": object{"Version": "2012-10-17", "Statement": list{
		object{"Effect": "Allow", "Principal": object{"Service": "sns.amazonaws.com"}, "Action": "sqs:SendMessage", "Resource": att("Queue", "Arn"),
			"Condition": object{"ArnEquals": object{"aws:SourceArn": ref("Topic")}}},
	}}})
	s.add("Subscription", "AWS::SNS::Subscription", object{"TopicArn": ref("Topic"), "Protocol": "sqs", "Endpoint": att("Queue", "Arn")}, dependsOn("QueuePolicy"))
	s.worker("ApiFn", withRefVariables("Table"), "Table", "Topic")
	s.worker("QueueFn", withRefVariables("Table"), "Table", "Queue")
	s.worker("SchedFn", withRefVariables("Table"), "Table")
	s.add("QueueFnEsm", "AWS::Lambda::EventSourceMapping", object{"EventSourceArn": att("Queue", "Arn"), "FunctionName": ref("QueueFn")})
	s.addHTTPAPI("ApiFn")
	s.add("Rule", "AWS::Events::Rule", object{"ScheduleExpression": "rate(5 minutes)", "Targets": list{object{"Id": "Target0", "Arn": att("SchedFn", "Arn")}}})
	s.permission("RulePermission", "SchedFn", "events.amazonaws.com", att("Rule", "Arn"))
}

func publishedInstances(a *app) {
	s := a.stack("PublishedInstances")
	s.internet()
	s.publicSubnet(1)
	s.add("Sg", "AWS::EC2::SecurityGroup", object{"GroupDescription": "instances", "VpcId": ref("Vpc")})
	s.role("Role", "ec2.amazonaws.com")
	for i := range 3 {
		profile := s.add(fmt.Sprint("Profile", i), "AWS::IAM::InstanceProfile", object{"Roles": list{ref("Role")}})
		s.add(fmt.Sprint("Instance", i), "AWS::EC2::Instance", object{
			"ImageId": "ami-0123456789abcdef0", "InstanceType": "t3.micro", "SubnetId": ref("Public1Subnet"),
			"SecurityGroupIds": list{att("Sg", "GroupId")}, "IamInstanceProfile": ref(profile),
		}, dependsOn("Role"))
	}
}

func publishedWebApp(a *app) {
	s := a.stack("PublishedWebApp")
	s.nattedNetwork()
	for id, service := range map[string]string{"S3Ep": ".s3", "DdbEp": ".dynamodb"} {
		s.add(id, "AWS::EC2::VPCEndpoint", object{"VpcId": ref("Vpc"), "VpcEndpointType": "Gateway",
			"ServiceName": join("", "com.amazonaws.", ref("AWS::Region"), service), "RouteTableIds": list{ref("Private1Rt"), ref("Private2Rt")}})
	}
	s.table("Table", "id", nil)
	s.queue("Queue", nil)
	s.bucket("Bucket", nil)
	s.worker("ApiFn", withRefVariables("Table", "Queue", "Bucket"), "Table", "Queue", "Bucket")
	s.worker("ConsumerFn", withRefVariables("Table"), "Table", "Queue")
	s.add("ConsumerEsm", "AWS::Lambda::EventSourceMapping", object{"EventSourceArn": att("Queue", "Arn"), "FunctionName": ref("ConsumerFn")})
	s.addHTTPAPI("ApiFn")
}

func publishedService(a *app) {
	s := a.stack("PublishedService")
	s.internet()
	subnets := list{ref(s.publicSubnet(1)), ref(s.publicSubnet(2))}
	s.add("Cluster", "AWS::ECS::Cluster", nil)
	s.logGroup("LogGroup", 7)
	s.role("TaskRole", "ecs-tasks.amazonaws.com")
	s.role("ExecRole", "ecs-tasks.amazonaws.com")
	s.policy("ExecPolicy", "ExecRole", allow(texts("logs:CreateLogStream", "logs:PutLogEvents"), att("LogGroup", "Arn")))
	s.add("TaskDef", "AWS::ECS::TaskDefinition", object{
		"Family": "published", "Cpu": "256", "Memory": "512", "NetworkMode": "awsvpc", "RequiresCompatibilities": texts("FARGATE"),
		"TaskRoleArn": att("TaskRole", "Arn"), "ExecutionRoleArn": att("ExecRole", "Arn"),
		"ContainerDefinitions": list{object{"Name": "web", "Image": "nginx", "Essential": true, "PortMappings": list{object{"ContainerPort": 80}},
			"LogConfiguration": object{"LogDriver": "awslogs", "Options": object{"awslogs-group": ref("LogGroup"), "awslogs-region": ref("AWS::Region"), "awslogs-stream-prefix": "web"}}}},
	})
	s.add("AlbSg", "AWS::EC2::SecurityGroup", object{"GroupDescription": "load balancer", "VpcId": ref("Vpc")})
	s.add("ServiceSg", "AWS::EC2::SecurityGroup", object{"GroupDescription": "service", "VpcId": ref("Vpc")})
	s.add("ServiceSgIngress", "AWS::EC2::SecurityGroupIngress", object{"GroupId": att("ServiceSg", "GroupId"), "SourceSecurityGroupId": att("AlbSg", "GroupId"), "IpProtocol": "tcp", "FromPort": 80, "ToPort": 80})
	s.add("Alb", "AWS::ElasticLoadBalancingV2::LoadBalancer", object{"Type": "application", "Scheme": "internet-facing", "SecurityGroups": list{att("AlbSg", "GroupId")}, "Subnets": subnets},
		dependsOn("Public1Assoc", "Public1Route", "Public2Assoc", "Public2Route"))
	s.add("Tg", "AWS::ElasticLoadBalancingV2::TargetGroup", object{"Port": 80, "Protocol": "HTTP", "TargetType": "ip", "VpcId": ref("Vpc")})
	s.add("Listener", "AWS::ElasticLoadBalancingV2::Listener", object{"LoadBalancerArn": ref("Alb"), "Port": 80, "Protocol": "HTTP",
		"DefaultActions": list{object{"Type": "forward", "TargetGroupArn": ref("Tg")}}})
	s.add("Service", "AWS::ECS::Service", object{
		"Cluster": ref("Cluster"), "TaskDefinition": ref("TaskDef"), "LaunchType": "FARGATE", "DesiredCount": 1,
		"LoadBalancers":        list{object{"ContainerName": "web", "ContainerPort": 80, "TargetGroupArn": ref("Tg")}},
		"NetworkConfiguration": object{"AwsvpcConfiguration": object{"AssignPublicIp": "ENABLED", "SecurityGroups": list{att("ServiceSg", "GroupId")}, "Subnets": subnets}},
	}, dependsOn("Listener", "TaskRole"))
}

func publishedDistribution(a *app) {
	s := a.stack("PublishedDistribution")
	s.bucket("Bucket", nil)
	s.distribution(att("Bucket", "RegionalDomainName"), object{"S3OriginConfig": object{"OriginAccessIdentity": ""}})
	s.add("BucketPolicy", "AWS::S3::BucketPolicy", object{"Bucket": ref("Bucket"), "PolicyDocument": object{"Version": "2012-10-17", "Statement": list{
		object{"Effect": "Allow", "Principal": object{"Service": "cloudfront.amazonaws.com"}, "Action": "s3:GetObject", "Resource": join("", att("Bucket", "Arn"), "/*"),
			"Condition": object{"StringEquals": object{"AWS:SourceArn": join("", "arn:aws:cloudfront::", ref("AWS::AccountId"), ":distribution/", ref("Distribution"))}}},
	}}})
}

func publishedSample(a *app) {
	s := a.stack("PublishedSample")
	s.nattedNetwork()
	s.add("LambdaSg", "AWS::EC2::SecurityGroup", object{"GroupDescription": "functions", "VpcId": ref("Vpc")})
	s.queue("Queue", nil)
	s.role("CrRole", "lambda.amazonaws.com", lambdaBasics)
	s.function("CrFn", "CrRole", nil, dependsOn("CrRole"))
	s.add("RestrictSg", "AWS::CloudFormation::CustomResource", object{"ServiceToken": att("CrFn", "Arn"), "DefaultSecurityGroupId": att("Vpc", "DefaultSecurityGroup")}, deletionPolicy("Delete"), dependsOn("CrRole"))
	inside := object{"VpcConfig": object{"SubnetIds": list{ref("Private1Subnet"), ref("Private2Subnet")}, "SecurityGroupIds": list{att("LambdaSg", "GroupId")}}}
	s.worker("ConsumerFn", inside, "Queue")
	inside["Environment"] = withRefVariables("Queue")["Environment"]
	s.worker("ApiFn", inside, "Queue")
	s.logGroup("ApiFnLogs", 7)
	s.logGroup("ConsumerFnLogs", 7)
	s.add("ApiUrl", "AWS::Lambda::Url", object{"AuthType": "AWS_IAM", "TargetFunctionArn": att("ApiFn", "Arn")})
	s.add("ConsumerEsm", "AWS::Lambda::EventSourceMapping", object{"EventSourceArn": att("Queue", "Arn"), "FunctionName": ref("ConsumerFn")})
	s.distribution(pick(2, split("/", att("ApiUrl", "FunctionUrl"))), object{"CustomOriginConfig": object{"OriginProtocolPolicy": "https-only"}})
	s.permission("UrlPermission", "ApiFn", "cloudfront.amazonaws.com", join("", "arn:aws:cloudfront::", ref("AWS::AccountId"), ":distribution/", ref("Distribution")))
}

// worker adds a Lambda function, its role, and a policy that grants access to the given resources.
func (s *stack) worker(id string, properties object, uses ...string) {
	s.role(id+"Role", "lambda.amazonaws.com", lambdaBasics)
	var resources list
	for _, u := range uses {
		if u == "Topic" {
			resources = append(resources, ref(u)) // a topic's Ref is its ARN
		} else {
			resources = append(resources, att(u, "Arn"))
		}
	}
	s.policy(id+"Policy", id+"Role", allow(texts("*"), resources))
	s.function(id, id+"Role", properties, dependsOn(id+"Policy", id+"Role"))
}

// withRefVariables returns function properties that pass each resource's Ref in an environment variable.
func withRefVariables(names ...string) object {
	variables := object{}
	for _, n := range names {
		variables[n] = ref(n)
	}
	return object{"Environment": object{"Variables": variables}}
}

// addHTTPAPI adds an HTTP API with one route to a function.
func (s *stack) addHTTPAPI(function string) {
	s.add("Api", "AWS::ApiGatewayV2::Api", object{"Name": s.name, "ProtocolType": "HTTP"})
	s.add("ApiStage", "AWS::ApiGatewayV2::Stage", object{"ApiId": ref("Api"), "StageName": "$default", "AutoDeploy": true})
	s.add("ApiIntegration", "AWS::ApiGatewayV2::Integration", object{"ApiId": ref("Api"), "IntegrationType": "AWS_PROXY", "IntegrationUri": att(function, "Arn"), "PayloadFormatVersion": "2.0"})
	s.add("ApiRoute", "AWS::ApiGatewayV2::Route", object{"ApiId": ref("Api"), "RouteKey": "GET /", "Target": join("", "integrations/", ref("ApiIntegration"))})
	s.permission("ApiPermission", function, "apigateway.amazonaws.com", join("", "arn:aws:execute-api:", ref("AWS::Region"), ":", ref("AWS::AccountId"), ":", ref("Api"), "/*/*/"))
}

// distribution adds a CloudFront distribution with one origin, and an origin access control.
func (s *stack) distribution(domain any, origin object) {
	s.add("Oac", "AWS::CloudFront::OriginAccessControl", object{"OriginAccessControlConfig": object{
		"Name": s.name, "OriginAccessControlOriginType": "s3", "SigningBehavior": "always", "SigningProtocol": "sigv4"}})
	origin["Id"], origin["DomainName"], origin["OriginAccessControlId"] = "origin", domain, att("Oac", "Id")
	s.add("Distribution", "AWS::CloudFront::Distribution", object{"DistributionConfig": object{"Enabled": true, "Origins": list{origin},
		"DefaultCacheBehavior": object{"TargetOriginId": "origin", "ViewerProtocolPolicy": "redirect-to-https", "CachePolicyId": "658327ea-f89d-4fab-a63d-7e88639e58f6"}}})
}

// internet adds a VPC with an internet gateway.
func (s *stack) internet() {
	s.add("Vpc", "AWS::EC2::VPC", object{"CidrBlock": "10.0.0.0/16"})
	s.add("Igw", "AWS::EC2::InternetGateway", nil)
	s.add("IgwAtt", "AWS::EC2::VPCGatewayAttachment", object{"VpcId": ref("Vpc"), "InternetGatewayId": ref("Igw")})
}

// subnet adds a subnet with a route table of its own.
func (s *stack) subnet(id string, block, zone int) string {
	s.add(id+"Subnet", "AWS::EC2::Subnet", object{"VpcId": ref("Vpc"), "CidrBlock": fmt.Sprintf("10.0.%d.0/24", block), "AvailabilityZone": pick(zone, zones(""))})
	s.add(id+"Rt", "AWS::EC2::RouteTable", object{"VpcId": ref("Vpc")})
	s.add(id+"Assoc", "AWS::EC2::SubnetRouteTableAssociation", object{"SubnetId": ref(id + "Subnet"), "RouteTableId": ref(id + "Rt")})
	return id + "Subnet"
}

func (s *stack) publicSubnet(n int) string {
	id := fmt.Sprint("Public", n)
	s.add(id+"Route", "AWS::EC2::Route", object{"RouteTableId": ref(id + "Rt"), "DestinationCidrBlock": "0.0.0.0/0", "GatewayId": ref("Igw")}, dependsOn("IgwAtt"))
	return s.subnet(id, n, n-1)
}

// nattedNetwork adds a VPC that spans two Availability Zones. Its private subnets reach the internet through a NAT gateway.
func (s *stack) nattedNetwork() {
	s.internet()
	s.publicSubnet(1)
	s.publicSubnet(2)
	s.add("Eip", "AWS::EC2::EIP", object{"Domain": "vpc"})
	s.add("Nat", "AWS::EC2::NatGateway", object{"AllocationId": att("Eip", "AllocationId"), "SubnetId": ref("Public1Subnet")}, dependsOn("Public1Assoc", "Public1Route"))
	for n := 1; n <= 2; n++ {
		id := fmt.Sprint("Private", n)
		s.subnet(id, 10+n, n-1)
		s.add(id+"Route", "AWS::EC2::Route", object{"RouteTableId": ref(id + "Rt"), "DestinationCidrBlock": "0.0.0.0/0", "NatGatewayId": ref("Nat")})
	}
}
