package services

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/sdktest"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func TestCodeDeployMovesAnAlias(t *testing.T) {
	req := updating("AWS::Lambda::Alias", "arn:aws:lambda:eu-west-1:111122223333:function:f:live", `{"FunctionVersion": "1"}`, `{"FunctionVersion": "2"}`)
	req.UpdatePolicy = sdktest.Object(`{"CodeDeployLambdaAliasUpdate": {"ApplicationName": "app", "DeploymentGroupName": "group", "BeforeAllowTrafficHook": "check"}}`)
	mark := (&sdk.Call[int]{Request: provider.Request{Token: "token", LogicalID: "Resource"}}).Marked("", 0)
	status := func(s string) exchange {
		return exchange{"GetDeployment", "d-1", `{"deploymentInfo": {"status": "` + s + `", "description": "` + mark + `", "errorInformation": {"message": "an alarm is on"}}}`}
	}
	none := exchange{"ListDeployments", "app group", "{}"}
	alias := exchange{"GET", "", `{"FunctionVersion": "1"}`}
	put := exchange{"PUT", `"2"`, "{}"}
	create := exchange{"CreateDeployment", `CurrentVersion\":\"1 TargetVersion\":\"2 Name\":\"f\" Alias\":\"live BeforeAllowTraffic\":\"check !AfterAllow`, `{"deploymentId": "d-1"}`}
	moved := exchange{"GET", "", `{"FunctionVersion": "2"}`}
	hour := times(360, status("InProgress"))
	runScript(t, req, "", slices.Concat([]exchange{none, alias, create}, hour, []exchange{status("Succeeded"), put, moved})...)
	runScript(t, req, "d-1 has stopped: an alarm is on", none, alias, create, status("Stopped"))
	// Simulate a truncated response. The provider must then find the deployment instead of creating another.
	create.response = "{"
	runScript(t, req, "", none, alias, create, exchange{"ListDeployments", "", `{"deployments": ["d-1"]}`}, status("InProgress"), status("Succeeded"), put, moved)
}

func TestOnlyDetachedInterfacesOfFunctionsAreDeletedOutOfTheWay(t *testing.T) {
	const inUse = `<R><Errors><Error><Code>DependencyViolation</Code></Error></Errors></R>`
	one := func(status, description string) exchange {
		return exchange{"DescribeNetworkInterfaces", "the-id", `<R><networkInterfaceSet><item><networkInterfaceId>eni-1</networkInterfaceId><status>` + status +
			`</status><description>` + description + `</description></item></networkInterfaceSet></R>`}
	}
	for _, name := range []string{"Subnet", "SecurityGroup"} {
		req := provider.Request{Type: "AWS::EC2::" + name, PhysicalID: "the-id"}
		refused := exchange{"Delete" + name, "", inUse}
		runScript(t, req, "", refused, one("available", "AWS Lambda VPC ENI-f"), exchange{"DeleteNetworkInterface", "eni-1", ""}, exchange{"Delete" + name, "", ""})

		fails := func(want string, listing exchange) {
			script := []exchange{refused, listing}
			if name == "SecurityGroup" {
				script = append(script, exchange{"DescribeSecurityGroups", "", ""}, exchange{"DescribeSecurityGroups", "", ""})
			}
			runScript(t, req, want, script...)
		}
		fails("eni-1 (AWS Lambda VPC ENI-f)", one("in-use", "AWS Lambda VPC ENI-f"))
		fails("eni-1 (somebody's)", one("available", "somebody's"))
		fails("DependencyViolation", exchange{"DescribeNetworkInterfaces", "", strings.Replace(inUse, "DependencyViolation", "UnauthorizedOperation", 1)})
	}
}

func TestTheFailedDeleteOfASecurityGroupNamesTheGroupsThatReferToIt(t *testing.T) {
	const inUse = `<R><Errors><Error><Code>DependencyViolation</Code><Message>resource sg-1 has a dependent object</Message></Error></Errors></R>`
	group := func(id, name, rules string) string {
		return fmt.Sprintf("<item><groupId>%s</groupId><groupName>%s</groupName><%s><item><groups><item><groupId>sg-1</groupId></item></groups></item></%[3]s></item>", id, name, rules)
	}
	listing := func(filter, groups string) exchange {
		return exchange{"DescribeSecurityGroups", filter, "<R><securityGroupInfo>" + groups + "</securityGroupInfo></R>"}
	}
	req := provider.Request{Type: "AWS::EC2::SecurityGroup", PhysicalID: "sg-1"}
	refused := exchange{"DeleteSecurityGroup", "", inUse}
	noInterfaces := exchange{"DescribeNetworkInterfaces", "", ""}

	runScript(t, req, "has a dependent object; the rules of these security groups refer to it: sg-2 (database), sg-3 (proxy)", refused, noInterfaces,
		listing("=ip-permission.group-id", group("sg-1", "itself", "ipPermissions")+group("sg-2", "database", "ipPermissions")),
		listing("=egress.ip-permission.group-id", group("sg-3", "proxy", "ipPermissionsEgress")))

	denied := exchange{"DescribeSecurityGroups", "", `<R><Errors><Error><Code>UnauthorizedOperation</Code></Error></Errors></R>`}
	runScript(t, req, "resource sg-1 has a dependent object", refused, noInterfaces, denied)
}

func TestDataIsDeletedOnlyAfterItsFinalSnapshot(t *testing.T) {
	withSnapshot := func(name string) provider.Request {
		return provider.Request{Type: "AWS::" + name, PhysicalID: "x", FinalSnapshot: "last"}
	}
	snapshot := func(s string) exchange {
		return exchange{"DescribeSnapshots", "last", "<R><snapshotSet><item><status>" + s + "</status></item></snapshotSet></R>"}
	}
	none := exchange{"Describe*", "", ""}
	runScript(t, withSnapshot("EC2::Volume"), "", none, exchange{"CreateSnapshot", "last", "<R><snapshotId>s</snapshotId></R>"}, none, snapshot("pending"), snapshot("completed"), exchange{"DeleteVolume", "", ""})
	runScript(t, withSnapshot("EC2::Volume"), "was not deleted", snapshot("error"))
	for name, status := range map[string]string{
		"RDS::DBInstance": "DBInstanceStatus", "RDS::DBCluster": "Status", "ElastiCache::CacheCluster": "CacheClusterStatus", "ElastiCache::ReplicationGroup": "Status",
	} {
		_, kind, _ := strings.Cut(name, "::")
		is := func(s string) exchange {
			return exchange{"Describe*", "", fmt.Sprintf("<%[1]ss><%[1]s><%[2]s>%[3]s</%[2]s></%[1]s></%[1]ss>", kind, status, s)}
		}
		runScript(t, withSnapshot(name), "", is("modifying"), is("available"), exchange{"Delete" + kind, "SnapshotIdentifier=last !SkipFinalSnapshot=true", ""}, is("deleting"), none)
	}
}

func TestACertificateIsValidatedInItsZoneEvenWithNoWait(t *testing.T) {
	pending := func(record string) exchange {
		return exchange{"DescribeCertificate", "", `{"Certificate": {"Status": "PENDING_VALIDATION", "DomainValidationOptions": [{"DomainName": "a.example"` + record + `}]}}`}
	}
	runScript(t, provider.Request{Type: "AWS::CertificateManager::Certificate", Wait: provider.WaitNone, Properties: sdktest.Object(
		`{"DomainName": "a.example", "ValidationMethod": "DNS", "DomainValidationOptions": [{"DomainName": "a.example", "HostedZoneId": "Z1"}]}`)}, "",
		exchange{"RequestCertificate", "IdempotencyToken !Z1", `{"CertificateArn": "c"}`}, pending(""), pending(`, "ResourceRecord": {"Name": "_n.a.example.", "Value": "_v"}`),
		exchange{"POST /2013-04-01/hostedzone/Z1/rrset", "UPSERT CNAME _n.a.example. _v", "<R></R>"}, pending(""), exchange{"ListTags*", "", "{}"})
}

func TestAServiceKeepsItsScaledCountAndItsCircuitBreaker(t *testing.T) {
	runScript(t, updating("AWS::ECS::Service", "arn:aws:ecs:eu-west-1:111122223333:service/c/s",
		`{"DesiredCount": 2, "TaskDefinition": "t:1", "DeploymentConfiguration": {"DeploymentCircuitBreaker": {"Enable": true, "Rollback": true}}}`,
		`{"DesiredCount": 2, "TaskDefinition": "t:2", "DeploymentConfiguration": {}}`), "",
		exchange{"UpdateService", `t:2 "cluster":"c" !enable !desiredCount !forceNew`, "{}"}, exchange{"DescribeServices", "", `{"services": [{"status": "ACTIVE"}]}`})
}

func TestAnInstanceIsStoppedForNewUserDataAndStartedAgain(t *testing.T) {
	is := func(s string) exchange {
		return exchange{"DescribeInstances", "", "<R><reservationSet><item><instancesSet><item><instanceState><name>" + s + "</name></instanceState></item></instancesSet></item></reservationSet></R>"}
	}
	data := exchange{"DescribeInstanceAttribute", "userData", "<R><userData><value>b2xk</value></userData></R>"}
	start := exchange{"StartInstances", "", ""}
	runScript(t, updating("AWS::EC2::Instance", "i-1", `{"UserData": "b2xk"}`, `{"UserData": "bmV3"}`), "",
		is("running"), data, exchange{"StopInstances", "", ""}, is("stopping"), data, is("stopped"), data, exchange{"ModifyInstanceAttribute", "UserData.Value=bmV3", ""},
		start, is("stopped"), is("running"), is("running"), exchange{data.call, "", "<R><userData><value>bmV3</value></userData></R>"})
	// This is the rollback of an update that failed while the instance was stopped.
	runScript(t, updating("AWS::EC2::Instance", "i-1", `{"UserData": "bmV3"}`, `{"UserData": "b2xk"}`), "", is("stopped"), data, start, is("running"), is("running"), data)
}

func TestAWaitConditionFailsWithCloudFormationsReason(t *testing.T) {
	name := "slipway-wait-" + strings.Repeat("a", 32)
	is := func(s string) exchange {
		return exchange{"DescribeStacks", name + " !Signature", "<Stacks><member><StackId>id</StackId><StackName>" + name + "</StackName><StackStatus>" + s + "</StackStatus></member></Stacks>"}
	}
	own := "Wait" + (&sdk.Call[int]{Request: provider.Request{Token: "token", LogicalID: "Resource"}}).Mark()
	runScript(t, provider.Request{Type: "AWS::CloudFormation::WaitCondition", Wait: provider.WaitNone, Properties: map[string]any{
		"Handle": "https://signals.example/stack/" + name + "/Handle?Signature=s", "Timeout": "60", "Count": "2",
	}}, "WaitCondition timed out", is("CREATE_COMPLETE"), exchange{"GetTemplate", "", `<TemplateBody>{"Resources": {"Earlier": {}}}</TemplateBody>`},
		exchange{"UpdateStack", "Earlier Count Timeout !Signature " + own, ""}, is("UPDATE_IN_PROGRESS"), is("UPDATE_ROLLBACK_COMPLETE"),
		exchange{"DescribeStackEvents", "", "<StackEvents><member><LogicalResourceId>" + own + `</LogicalResourceId><ResourceStatus>CREATE_FAILED</ResourceStatus>
			<ResourceStatusReason>WaitCondition timed out.</ResourceStatusReason></member></StackEvents>`})
}

func TestWhatNoFacetChangesIsLeftToCloudControlWithoutACall(t *testing.T) {
	runScript(t, updating("AWS::ElastiCache::ReplicationGroup", "g", `{"NumNodeGroups": 2}`, `{"NumNodeGroups": 3}`), provider.CodeHandOver)
	runScript(t, updating("AWS::ElastiCache::ReplicationGroup", "g", `{"SecurityGroupIds": ["sg-1"]}`, `{}`), provider.CodeHandOver)
	runScript(t, updating("AWS::RDS::DBInstance", "d", `{"VPCSecurityGroups": ["sg-1"]}`, `{}`), provider.CodeHandOver)
}

func TestHowFarEachModeWaits(t *testing.T) {
	const (
		firehose = "AWS::KinesisFirehose::DeliveryStream"
		named    = `{"DeliveryStreamName":"s"}`
		login    = `{"UserPoolId":"p","Domain":"d"}`
		cached   = `{"RestApiId":"a","StageName":"s","DeploymentId":"d","CacheClusterEnabled":true}`
	)
	stream := func(state string) exchange {
		return exchange{"DescribeDeliveryStream", "", `{"DeliveryStreamDescription":{"DeliveryStreamStatus":"` + state + `"}}`}
	}
	domain := func(state string) exchange {
		return exchange{"DescribeUserPoolDomain", "", `{"DomainDescription":{"Status":"` + state + `"}}`}
	}
	stage := func(state string) exchange {
		return exchange{"GetStage", "", `{"cacheClusterStatus":"` + state + `"}`}
	}
	shards := func(state string) exchange {
		return exchange{"DescribeStreamSummary", "", `{"StreamDescriptionSummary":{"StreamStatus":"` + state + `"}}`}
	}
	t.Run("no-wait leaves a delivery stream", func(t *testing.T) {
		req := creating(firehose, named)
		req.Wait = provider.WaitNone
		runScript(t, req, "",
			exchange{"CreateDeliveryStream", "", "{}"}, stream("CREATING"), stream("CREATING"),
			exchange{"ListTagsForDeliveryStream", "", "{}"})
	})
	t.Run("the default sees it fail", func(t *testing.T) {
		runScript(t, creating(firehose, named), provider.KindFailed,
			exchange{"CreateDeliveryStream", "", "{}"}, stream("CREATING"), stream("CREATING"), stream("CREATING_FAILED"))
	})
	t.Run("no-wait leaves a domain", func(t *testing.T) {
		req := creating("AWS::Cognito::UserPoolDomain", login)
		req.Wait = provider.WaitNone
		runScript(t, req, "",
			exchange{"DescribeUserPoolDomain", "", "{}"}, exchange{"CreateUserPoolDomain", "", "{}"}, domain("CREATING"),
			domain("CREATING"))
	})
	t.Run("the default waits for it", func(t *testing.T) {
		runScript(t, creating("AWS::Cognito::UserPoolDomain", login), "",
			exchange{"DescribeUserPoolDomain", "", "{}"}, exchange{"CreateUserPoolDomain", "", "{}"}, domain("CREATING"),
			domain("CREATING"), domain("ACTIVE"), domain("ACTIVE"))
	})
	t.Run("the default leaves a cache", func(t *testing.T) {
		runScript(t, creating("AWS::ApiGateway::Stage", cached), "",
			exchange{"CreateStage", "", "{}"}, stage("CREATE_IN_PROGRESS"), stage("CREATE_IN_PROGRESS"))
	})
	t.Run("full-wait waits for it", func(t *testing.T) {
		req := creating("AWS::ApiGateway::Stage", cached)
		req.Wait = provider.WaitFull
		runScript(t, req, "",
			exchange{"CreateStage", "", "{}"}, stage("CREATE_IN_PROGRESS"), stage("CREATE_IN_PROGRESS"), stage("AVAILABLE"),
			stage("AVAILABLE"))
	})
	t.Run("every mode waits for a stream", func(t *testing.T) {
		req := creating("AWS::Kinesis::Stream", `{"Name":"s"}`)
		req.Wait = provider.WaitNone
		runScript(t, req, "",
			exchange{"CreateStream", "", "{}"}, shards("CREATING"), shards("ACTIVE"), shards("ACTIVE"),
			exchange{"ListTagsForStream", "", "{}"})
	})
	t.Run("and for a schema", func(t *testing.T) {
		req := creating("AWS::AppSync::GraphQLSchema", `{"ApiId":"a","Definition":"x"}`)
		req.Wait = provider.WaitNone
		runScript(t, req, provider.KindFailed,
			exchange{"StartSchemaCreation", "", "{}"}, exchange{"GetSchemaCreationStatus", "", `{"status":"PROCESSING"}`},
			exchange{"GetSchemaCreationStatus", "", `{"status":"FAILED"}`})
	})
}

// aws/aws-emulator-evaluation-suite recorded these errors (behavioral/apigateway).
func TestAPIGatewayRequestsAndResponses(t *testing.T) {
	t.Run("an authorizer in use", func(t *testing.T) {
		runScript(t, deleting("AWS::ApiGateway::Authorizer", "x", `{"RestApiId":"a"}`), provider.KindDependencyViolation,
			exchange{"DeleteAuthorizer", "", jsonError("ConflictException Cannot delete authorizer 'x', is referenced in method: GET//orders")})
	})
	t.Run("a key that another has put into the plan", func(t *testing.T) {
		req := creating("AWS::ApiGateway::UsagePlanKey", `{"KeyId":"k","KeyType":"API_KEY","UsagePlanId":"p"}`)
		runScript(t, req, provider.KindAlreadyExists,
			exchange{"GetUsagePlanKey", "", jsonError("NotFoundException")},
			exchange{"CreateUsagePlanKey", "", jsonError("ConflictException API Key is already subscribed to Usage Plan")},
			exchange{"GetUsagePlanKey", "url:/usageplans/p/keys/k", `{"id":"k"}`})
	})
	t.Run("a concurrent change is no taken name", func(t *testing.T) {
		req := creating("AWS::ApiGateway::Method", `{"RestApiId":"a","ResourceId":"r","HttpMethod":"GET"}`)
		runScript(t, req, "",
			exchange{"GetMethod", "", jsonError("NotFoundException")},
			exchange{"PutMethod", "", jsonError("ConflictException Unable to complete operation due to concurrent modification.")},
			exchange{"PutMethod", `{"authorizationType":"NONE"}`, "{}"}, exchange{"GetMethod", "", `{"httpMethod":"GET"}`})
	})
	t.Run("a method that is there", func(t *testing.T) {
		req := creating("AWS::ApiGateway::Method", `{"RestApiId":"a","ResourceId":"r","HttpMethod":"GET"}`)
		runScript(t, req, provider.KindAlreadyExists,
			exchange{"GetMethod", "", jsonError("NotFoundException")},
			exchange{"PutMethod", "", jsonError("ConflictException Method already exists for this resource")},
			exchange{"GetMethod", "", `{"httpMethod":"GET"}`})
	})
	t.Run("another stack's role stays", func(t *testing.T) {
		runScript(t, updating("AWS::ApiGateway::Account", "x", `{"CloudWatchRoleArn":"ours"}`, `{}`), "",
			times(2, exchange{"GetAccount", "", `{"cloudwatchRoleArn":"theirs"}`})...)
	})
	t.Run("what others have added stays, and what has gone is not removed", func(t *testing.T) {
		req := updating("AWS::ApiGateway::RestApi", "a", `{"BinaryMediaTypes":["a~1b","c/d"],"Tags":{"x":"1"}}`,
			`{"BinaryMediaTypes":["*/*"],"Tags":{"y":"2"}}`)
		runScript(t, req, "",
			exchange{"GetRestApi", "", `{"binaryMediaTypes":["a/b","e/f"]}`},
			exchange{"UpdateRestApi", `[{"op":"add","path":"/binaryMediaTypes/*~1*","value":"*/*"},{"op":"remove","path":"/binaryMediaTypes/a~1b"}]`, "{}"},
			exchange{"UntagResource", "url:%3A%3A%2Frestapis%2Fa?tagKeys=x", "{}"}, exchange{"TagResource", `{"tags":{"y":"2"}}`, "{}"},
			exchange{"GetRestApi", "", `{"id":"a"}`})
	})
	t.Run("members of a list come before others go", func(t *testing.T) {
		req := updating("AWS::ApiGateway::Authorizer", "x", `{"RestApiId":"a","ProviderARNs":["one"]}`,
			`{"RestApiId":"a","ProviderARNs":["two"]}`)
		runScript(t, req, "",
			exchange{"GetAuthorizer", "", `{"providerARNs":["one"]}`},
			exchange{"UpdateAuthorizer", `[{"op":"add","path":"/providerARNs","value":"two"},{"op":"remove","path":"/providerARNs","value":"one"}]`, "{}"},
			exchange{"GetAuthorizer", "", `{"id":"x"}`})
	})
}

func TestBehaviorThatEmulatorsDoNotCover(t *testing.T) {
	const source = `"Source":{"Type":"GITHUB"}`
	t.Run("an equal database of somebody else is found before the create", func(t *testing.T) {
		runScript(t, creating("AWS::Glue::Database", `{"DatabaseInput":{"Name":"d"}}`), provider.KindAlreadyExists,
			exchange{"GetDatabase", "", `{"Database":{"Name":"d"}}`})
	})
	t.Run("an old client with the name is not taken for ours", func(t *testing.T) {
		req := creating("AWS::Cognito::UserPoolClient", `{"UserPoolId":"p","ClientName":"web"}`)
		req.Repeat = true
		runScriptEvery(t, time.Minute, req, "",
			exchange{"ListUserPoolClients", "", `{"UserPoolClients":[{"ClientId":"old","ClientName":"web"}]}`},
			exchange{"DescribeUserPoolClient", "", `{"UserPoolClient":{"CreationDate":1.5e9}}`},
			exchange{"ListUserPoolClients", "", `{"UserPoolClients":[{"ClientId":"old","ClientName":"web"}]}`},
			exchange{"DescribeUserPoolClient", "", `{"UserPoolClient":{"CreationDate":1.5e9}}`},
			exchange{"CreateUserPoolClient", "", `{"UserPoolClient":{"ClientId":"new"}}`},
			exchange{"DescribeUserPoolClient", `"new"`, `{"UserPoolClient":{"ClientId":"new"}}`})
	})
	t.Run("an attribute of users is not changed, and the pool not replaced for it", func(t *testing.T) {
		req := updating("AWS::Cognito::UserPool", "p", `{"Schema":[{"Name":"a","Mutable":true}]}`,
			`{"Schema":[{"Name":"a","Mutable":false}]}`)
		runScript(t, req, provider.KindInvalid,
			exchange{"DescribeUserPool", "", `{"UserPool":{"SchemaAttributes":[{"Name":"custom:a","Mutable":true}]}}`})
	})
	t.Run("a webhook is changed", func(t *testing.T) {
		req := updating("AWS::CodeBuild::Project", "p",
			`{"Visibility":"PUBLIC_READ","Triggers":{"Webhook":true,"BuildType":"BUILD_BATCH"},`+source+`}`,
			`{"Triggers":{"Webhook":true},`+source+`}`)
		runScript(t, req, "",
			exchange{"CreateWebhook", "", jsonError("ResourceAlreadyExistsException")},
			exchange{"UpdateWebhook", `{"buildType":"BUILD","filterGroups":[],"projectName":"p"}`, "{}"},
			exchange{"UpdateProjectVisibility", `project/p","projectVisibility":"PRIVATE"`, "{}"},
			exchange{"BatchGetProjects", "", `{"projects":[{"name":"p"}]}`})
	})
	t.Run("images stay unless the template says otherwise", func(t *testing.T) {
		runScript(t, deleting("AWS::ECR::Repository", "r", ""), provider.KindInvalid,
			exchange{"DeleteRepository", `"force":false`, jsonError("RepositoryNotEmptyException")})
	})
	t.Run("and go when it does", func(t *testing.T) {
		runScript(t, deleting("AWS::ECR::Repository", "r", `{"EmptyOnDelete":"true"}`), "",
			exchange{"DeleteRepository", `"force":true`, "{}"})
	})
	t.Run("a protected table keeps its replicas", func(t *testing.T) {
		req := deleting("AWS::DynamoDB::GlobalTable", "t", `{"Replicas":[{"Region":"eu-west-1"},{"Region":"us-east-1"}]}`)
		runScript(t, req, provider.KindProtected,
			exchange{"DescribeTable", "", `{"Table":{"DeletionProtectionEnabled":true,"Replicas":[{"RegionName":"us-east-1"}]}}`},
			exchange{"DeleteTable", "", jsonError("ValidationException Resource cannot be deleted as it is currently protected against deletion.")})
	})
	t.Run("a flow log is refused inside a good answer", func(t *testing.T) {
		runScript(t, creating("AWS::EC2::FlowLog", `{"ResourceId":"v","ResourceType":"VPC"}`), provider.KindFailed,
			exchange{"CreateFlowLogs", "", "<R><unsuccessful><item><error><code>400</code><message>no</message></error></item></unsuccessful></R>"})
	})
}
