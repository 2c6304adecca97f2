"""What MiniStack's CloudFormation lacks for the resource types of examples/everyday. migrations.py applies these tables."""

import json
import re

from ministack.services import (
    acm,
    alb,
    apigateway,
    apigateway_v1,
    appsync,
    autoscaling,
    cloudcontrol,
    cloudfront,
    cloudwatch,
    codebuild,
    documentdb,
    ec2,
    ecr,
    ecs,
    efs,
    eventbridge,
    firehose,
    iam,
    kinesis,
    lambda_svc,
    rds,
    route53,
    s3,
    scheduler,
    secretsmanager,
    sns,
    stepfunctions,
)
from ministack.services.cloudformation import provisioners

# The physical IDs that differ from MiniStack's. Each function takes MiniStack's ID, the properties and the attributes. The forms are those that
# go-to-k/cdk-real-drift has recorded on AWS, except that of a rule on a custom event bus, which is from CloudFormation's reference.
PHYSICAL_IDS = {
    "AWS::ApiGateway::Method": lambda _, p, a: f"{p['RestApiId']}|{p['ResourceId']}|{p['HttpMethod']}",
    "AWS::ApiGatewayV2::Route": lambda _, p, a: a["RouteId"],
    "AWS::AppSync::DataSource": lambda _, p, a: a["DataSourceArn"],
    "AWS::AppSync::GraphQLApi": lambda _, p, a: a["Arn"],
    "AWS::AppSync::Resolver": lambda _, p, a: a["ResolverArn"],
    "AWS::Events::Rule": lambda name, p, a: rule_id(a["Arn"]),
    "AWS::IAM::InstanceProfile": lambda arn, p, a: last(arn),
    "AWS::Lambda::Url": lambda _, p, a: a["FunctionArn"],
    "AWS::Route53::RecordSet": lambda name, p, a: name.removesuffix("."),
    "AWS::S3::BucketPolicy": lambda _, p, a: p["Bucket"],
    "AWS::SecretsManager::Secret": lambda _, p, a: a["Id"],
}

# The types that Slipway reads through Cloud Control, with the property that has the physical ID.
CLOUD_CONTROL = {
    "AWS::DocDB::DBSubnetGroup": "DBSubnetGroupName",
    "AWS::EC2::VPNGateway": "VPNGatewayId",
    "AWS::SecretsManager::SecretTargetAttachment": "Id",
}


def last(arn):
    return re.split("[:/]", arn)[-1]


def rule_id(arn):
    return arn.partition(":rule/")[2].replace("/", "|")


def show_to_cloud_control(type_name, identifier, model):
    """Adds a resource to MiniStack's Cloud Control, which knows only what it has created itself."""
    key = cloudcontrol._resource_key(type_name, identifier)
    cloudcontrol._resources[key] = {"TypeName": type_name, "Identifier": identifier, "Properties": json.dumps(model)}


def call(operation, params, *fields):
    """Calls an operation of the query protocol, and returns some fields of its response."""
    status, _, body = operation({key: [str(value)] for key, value in params.items()})
    if status >= 400:
        raise ValueError(body.decode())
    return [re.search(f"<{field}>([^<]+)</{field}>", body.decode())[1] for field in fields]


def tagged(physical_id, props):
    provisioners._ec2_apply_tags(physical_id, props)
    return physical_id, {}


def group_rule(rules, is_egress):
    def create(logical_id, props, stack_name):
        [rule] = provisioners._ec2_sg_permissions([props])
        group = ec2._security_groups[props["GroupId"]]
        if is_egress:
            # CloudFormation removes the default rule when it adds an egress rule.
            group[rules] = [r for r in group[rules] if r not in provisioners._ec2_sg_egress_permissions(None)]
        group[rules].append(rule)
        return ec2._sg_rule_id(props["GroupId"], is_egress, rule), {}

    return create


def create_address(logical_id, props, stack_name):
    address, allocation = call(ec2._allocate_address, {}, "publicIp", "allocationId")
    tagged(allocation, props)
    # Slipway looks for the allocation ID in Cloud Control's list.
    show_to_cloud_control("AWS::EC2::EIP", f"{address}|{allocation}", {**props, "PublicIp": address, "AllocationId": allocation})
    return address, {"AllocationId": allocation}


def create_flow_log(logical_id, props, stack_name):
    return tagged(*call(ec2._create_flow_logs, {**props, "ResourceId.1": props["ResourceId"]}, "item"), props)


def create_instance(logical_id, props, stack_name):
    params = {**props, "IamInstanceProfile.Name": props["IamInstanceProfile"]}
    params.update({f"SecurityGroupId.{i}": group for i, group in enumerate(props["SecurityGroupIds"], 1)})
    return tagged(*call(ec2._run_instances, params, "instanceId"), props)


def create_propagation(logical_id, props, stack_name):
    for table in props["RouteTableIds"]:
        call(ec2._enable_vgw_route_propagation, {"RouteTableId": table, "GatewayId": props["VpnGatewayId"]})
    return props["VpnGatewayId"], {}


def create_group(logical_id, props, stack_name):
    name = props.get("GroupName") or provisioners._physical_name(stack_name, logical_id)
    [arn] = call(iam._create_group, {"GroupName": name}, "Arn")
    return name, {"Arn": arn}


def create_membership(logical_id, props, stack_name):
    for user in props["Users"]:
        call(iam._add_user_to_group, {"GroupName": props["GroupName"], "UserName": user})
    return provisioners._physical_name(stack_name, logical_id), {}


# The types that MiniStack's CloudFormation lacks, although its services have them. They can be created, but not updated or deleted.
CREATES = {
    "AWS::EC2::EIP": create_address,
    "AWS::EC2::FlowLog": create_flow_log,
    "AWS::EC2::Instance": create_instance,
    "AWS::EC2::NatGateway": lambda _, p, s: tagged(*call(ec2._create_nat_gateway, p, "natGatewayId"), p),
    "AWS::EC2::SecurityGroupEgress": group_rule("IpPermissionsEgress", True),
    "AWS::EC2::SecurityGroupIngress": group_rule("IpPermissions", False),
    "AWS::EC2::VPNGateway": lambda _, p, s: tagged(*call(ec2._create_vpn_gateway, p, "vpnGatewayId"), p),
    "AWS::EC2::VPNGatewayRoutePropagation": create_propagation,
    "AWS::IAM::Group": create_group,
    "AWS::IAM::UserToGroupAddition": create_membership,
}


def stored(store, attributes=lambda record: {}):
    """Finds a resource whose physical ID is its key in a store."""
    return lambda key: (key, attributes(store[key]))


def child(store):
    """Finds a resource in a store that has a dictionary for each parent."""
    return lambda parent, key: known(key, store[parent])


def known(physical_id, existing):
    if physical_id not in existing:
        raise LookupError(physical_id)
    return physical_id, {}


def listed(ids):
    """Finds a resource among the physical IDs that a function lists."""
    return lambda key: known(key, ids())


def fields(records, name):
    return [record.get(name) for record in records]


def flatten(dictionaries):
    return [value for dictionary in dictionaries for value in dictionary.values()]


def function(name):
    return lambda_svc._functions[name.split(":")[6] if name.startswith("arn:") else name]


def find_method(api, resource, method):
    known(method, apigateway_v1._resources[api][resource].get("resourceMethods", {}))
    return f"{api}|{resource}|{method}", {}


def find_graphql_api(arn):
    known(arn, fields(appsync._apis.values(), "arn"))
    return arn, {"ApiId": last(arn), "Arn": arn}


def find_address(address, allocation):
    known(address, [ec2._addresses[allocation]["PublicIp"]])
    return address, {"AllocationId": allocation}


def find_route(table, destination):
    known(destination, fields(ec2._route_tables[table]["Routes"], "DestinationCidrBlock"))
    return f"{table}|{destination}", {}


def find_attachment(kind, vpc):
    gateways = {"IGW": ec2._internet_gateways, "VGW": ec2._vpn_gateways}[kind]
    known(vpc, [attachment["VpcId"] for gateway in gateways.values() for attachment in gateway["Attachments"]])
    return f"{kind}|{vpc}", {}


def group_rules(rules, is_egress):
    return listed(lambda: [ec2._sg_rule_id(key, is_egress, rule) for key, group in ec2._security_groups.items() for rule in group[rules]])


def find_service(arn, cluster):
    return known(arn, [ecs._services[f"{last(cluster)}/{last(arn)}"]["serviceArn"]])


def find_rule(arn):
    known(arn, fields(eventbridge._rules.values(), "Arn"))
    return rule_id(arn), {"Arn": arn}


def find_permission(name, statement):
    return known(statement, fields(function(name)["policy"]["Statement"], "Sid"))


def find_version(arn):
    known(last(arn), function(arn)["versions"])
    return arn, {"Version": last(arn)}


def in_cloud_control(type_name):
    return listed(lambda: [r["Identifier"] for r in cloudcontrol._resources.values() if r["TypeName"] == type_name])


# The imports that MiniStack lacks: the primary identifier in the type's schema, and a function that takes its values. The function returns the
# physical ID and the attributes that the apps read, or raises LookupError.
IMPORTS = {
    **{type_name: (key, in_cloud_control(type_name)) for type_name, key in CLOUD_CONTROL.items()},
    "AWS::ApiGateway::Deployment": ("DeploymentId RestApiId", lambda key, api: known(key, apigateway_v1._deployments_v1[api])),
    "AWS::ApiGateway::Method": ("RestApiId ResourceId HttpMethod", find_method),
    "AWS::ApiGateway::Resource": ("RestApiId ResourceId", child(apigateway_v1._resources)),
    "AWS::ApiGatewayV2::Api": ("ApiId", stored(apigateway._apis)),
    "AWS::ApiGatewayV2::Integration": ("ApiId IntegrationId", child(apigateway._integrations)),
    "AWS::ApiGatewayV2::Route": ("ApiId RouteId", child(apigateway._routes)),
    "AWS::ApiGatewayV2::Stage": ("ApiId StageName", child(apigateway._stages)),
    "AWS::AppSync::DataSource": ("DataSourceArn", listed(lambda: fields(flatten(appsync._data_sources.values()), "dataSourceArn"))),
    "AWS::AppSync::GraphQLApi": ("Arn", find_graphql_api),
    "AWS::AppSync::Resolver": ("ResolverArn", listed(lambda: fields(flatten(flatten(appsync._resolvers.values())), "resolverArn"))),
    "AWS::AutoScaling::AutoScalingGroup": ("AutoScalingGroupName", stored(autoscaling._asgs)),
    "AWS::CertificateManager::Certificate": ("CertificateArn", stored(acm._certificates)),
    "AWS::CloudFront::Distribution": ("Id", stored(cloudfront._distributions, lambda r: {"DomainName": r["DomainName"]})),
    "AWS::CloudFront::OriginAccessControl": ("Id", stored(cloudfront._oacs, lambda r: {"Id": r["Id"]})),
    "AWS::CloudWatch::Alarm": ("AlarmName", stored(cloudwatch._alarms, lambda r: {"Arn": r["AlarmArn"]})),
    "AWS::CloudWatch::Dashboard": ("DashboardName", stored(cloudwatch._dashboards)),
    "AWS::CodeBuild::Project": ("Name", stored(codebuild._projects)),
    "AWS::DocDB::DBCluster": ("DBClusterIdentifier", stored(documentdb._clusters)),
    "AWS::DocDB::DBInstance": ("DBInstanceIdentifier", stored(documentdb._instances)),
    "AWS::DynamoDB::GlobalTable": ("TableName", lambda name: provisioners._ddb_import({"TableName": name})),
    "AWS::EC2::EIP": ("PublicIp AllocationId", find_address),
    "AWS::EC2::FlowLog": ("Id", stored(ec2._flow_logs)),
    "AWS::EC2::Instance": ("InstanceId", stored(ec2._instances)),
    "AWS::EC2::InternetGateway": ("InternetGatewayId", stored(ec2._internet_gateways)),
    "AWS::EC2::LaunchTemplate": ("LaunchTemplateId", stored(ec2._launch_templates, lambda r: {"LatestVersionNumber": str(r["LatestVersionNumber"])})),
    "AWS::EC2::NatGateway": ("NatGatewayId", stored(ec2._nat_gateways)),
    "AWS::EC2::Route": ("RouteTableId CidrBlock", find_route),
    "AWS::EC2::RouteTable": ("RouteTableId", stored(ec2._route_tables)),
    "AWS::EC2::SecurityGroup": ("Id", stored(ec2._security_groups, lambda r: {"GroupId": r["GroupId"]})),
    "AWS::EC2::SecurityGroupEgress": ("Id", group_rules("IpPermissionsEgress", True)),
    "AWS::EC2::SecurityGroupIngress": ("Id", group_rules("IpPermissions", False)),
    "AWS::EC2::Subnet": ("SubnetId", stored(ec2._subnets)),
    "AWS::EC2::SubnetRouteTableAssociation": ("Id", listed(lambda: [a["RouteTableAssociationId"] for t in ec2._route_tables.values() for a in t["Associations"]])),
    "AWS::EC2::VPC": ("VpcId", stored(ec2._vpcs, lambda r: {"DefaultSecurityGroup": r["DefaultSecurityGroupId"]})),
    "AWS::EC2::VPCEndpoint": ("Id", stored(ec2._vpc_endpoints)),
    "AWS::EC2::VPCGatewayAttachment": ("AttachmentType VpcId", find_attachment),
    "AWS::ECR::Repository": ("RepositoryName", stored(ecr._repositories)),
    "AWS::ECS::Cluster": ("ClusterName", stored(ecs._clusters, lambda r: {"Arn": r["clusterArn"]})),
    "AWS::ECS::Service": ("ServiceArn Cluster", find_service),
    "AWS::ECS::TaskDefinition": ("TaskDefinitionArn", listed(lambda: fields(ecs._task_defs.values(), "taskDefinitionArn"))),
    "AWS::EFS::AccessPoint": ("AccessPointId", stored(efs._access_points)),
    "AWS::EFS::FileSystem": ("FileSystemId", stored(efs._file_systems)),
    "AWS::EFS::MountTarget": ("Id", stored(efs._mount_targets)),
    "AWS::ElasticLoadBalancingV2::Listener": ("ListenerArn", stored(alb._listeners)),
    "AWS::ElasticLoadBalancingV2::ListenerRule": ("RuleArn", stored(alb._rules)),
    "AWS::ElasticLoadBalancingV2::LoadBalancer": ("LoadBalancerArn", stored(alb._lbs)),
    "AWS::ElasticLoadBalancingV2::TargetGroup": ("TargetGroupArn", stored(alb._tgs)),
    "AWS::Events::EventBus": ("Name", stored(eventbridge._event_buses)),
    "AWS::Events::Rule": ("Arn", find_rule),
    "AWS::IAM::Group": ("GroupName", stored(iam._groups)),
    "AWS::IAM::InstanceProfile": ("InstanceProfileName", stored(iam._instance_profiles, lambda r: {"Arn": r["Arn"]})),
    "AWS::IAM::ManagedPolicy": ("PolicyArn", stored(iam._policies)),
    "AWS::IAM::User": ("UserName", stored(iam._users)),
    "AWS::Kinesis::Stream": ("Name", stored(kinesis._streams, lambda r: {"Arn": r["StreamARN"]})),
    "AWS::KinesisFirehose::DeliveryStream": ("DeliveryStreamName", stored(firehose._streams)),
    "AWS::Lambda::Alias": ("AliasArn", lambda arn: known(arn, fields(function(arn)["aliases"].values(), "AliasArn"))),
    "AWS::Lambda::EventSourceMapping": ("Id", stored(lambda_svc._esms)),
    "AWS::Lambda::LayerVersion": ("LayerVersionArn", listed(lambda: [v["LayerVersionArn"] for layer in lambda_svc._layers.values() for v in layer["versions"]])),
    "AWS::Lambda::Permission": ("FunctionName Id", find_permission),
    "AWS::Lambda::Url": ("FunctionArn", listed(lambda: fields(lambda_svc._function_urls.values(), "FunctionArn"))),
    "AWS::Lambda::Version": ("FunctionArn", find_version),
    "AWS::RDS::DBCluster": ("DBClusterIdentifier", stored(rds._clusters)),
    "AWS::RDS::DBInstance": ("DBInstanceIdentifier", stored(rds._instances, provisioners._rds_db_instance_attrs)),
    "AWS::RDS::DBParameterGroup": ("DBParameterGroupName", stored(rds._param_groups)),
    "AWS::RDS::DBSubnetGroup": ("DBSubnetGroupName", stored(rds._subnet_groups)),
    "AWS::Route53::HostedZone": ("Id", stored(route53._zones)),
    "AWS::S3::BucketPolicy": ("Bucket", stored(s3._bucket_policies)),
    "AWS::SNS::Subscription": ("Arn", stored(sns._sub_arn_to_topic)),
    "AWS::Scheduler::Schedule": ("Name", listed(lambda: list(map(last, scheduler._schedules.keys())))),
    "AWS::SecretsManager::Secret": ("Id", listed(lambda: fields(secretsmanager._secrets.values(), "ARN"))),
    "AWS::StepFunctions::StateMachine": ("Arn", stored(stepfunctions._state_machines)),
}
