package services

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/provider/direct"
	"github.com/slipway-cdk/slipway/pkg/provider/direct/directtest"
)

// exchange is a call that is expected, words that it has to send ("!" before one: must not), and its answer. One with an Error is a refusal.
type exchange struct{ call, sends, answer string }

func converse(t *testing.T, req provider.Request, failure string, script ...exchange) {
	t.Helper()
	_, err := directtest.Operation{Types: setOf(req.Type), Request: req, Answer: func(call, sent string) (int, string) {
		if len(script) == 0 || !strings.HasPrefix(call, script[0].call) {
			t.Fatalf("%s is called; left are %v", call, script)
		}
		next := script[0]
		script = script[1:]
		for _, word := range strings.Fields(next.sends) {
			if text, absent := strings.CutPrefix(word, "!"); strings.Contains(sent, text) == absent {
				t.Errorf("%s sends %s, want %s", call, sent, word)
			}
		}
		if strings.Contains(next.answer, "<Error>") {
			return http.StatusBadRequest, next.answer
		}
		return reply(call, next.answer)
	}}.Follow(t)
	if len(script) > 0 || !strings.Contains(fmt.Sprint(err), cmp.Or(failure, "<nil>")) {
		t.Errorf("it ends with %v, want %q; left are %v", err, failure, script)
	}
}

func updating(typeName, id, from, to string) provider.Request {
	return provider.Request{Type: typeName, PhysicalID: id, Previous: directtest.Object(from), Properties: directtest.Object(to)}
}

func TestCodeDeployMovesAnAlias(t *testing.T) {
	req := updating("AWS::Lambda::Alias", "arn:aws:lambda:eu-west-1:111122223333:function:f:live", `{"FunctionVersion": "1"}`, `{"FunctionVersion": "2"}`)
	req.UpdatePolicy = directtest.Object(`{"CodeDeployLambdaAliasUpdate": {"ApplicationName": "app", "DeploymentGroupName": "group", "BeforeAllowTrafficHook": "check"}}`)
	mark := (&direct.Call[int]{Request: provider.Request{Token: "token", LogicalID: "Resource"}}).Marked("", 0)
	status := func(s string) exchange {
		return exchange{"GetDeployment", "d-1", `{"deploymentInfo": {"status": "` + s + `", "description": "` + mark + `", "errorInformation": {"message": "an alarm is on"}}}`}
	}
	none, alias, put := exchange{"ListDeployments", "app group", "{}"}, exchange{"GET", "", `{"FunctionVersion": "1"}`}, exchange{"PUT", `"2"`, "{}"}
	create := exchange{"CreateDeployment", `CurrentVersion\":\"1 TargetVersion\":\"2 Name\":\"f\" Alias\":\"live BeforeAllowTraffic\":\"check !AfterAllow`, `{"deploymentId": "d-1"}`}
	moved := exchange{"GET", "", `{"FunctionVersion": "2"}`}
	hour := slices.Repeat([]exchange{status("InProgress")}, 360)
	converse(t, req, "", slices.Concat([]exchange{none, alias, create}, hour, []exchange{status("Succeeded"), put, moved})...)
	converse(t, req, "d-1 has stopped: an alarm is on", none, alias, create, status("Stopped"))
	// Its answer is cut off: the deployment is found, not made again.
	create.answer = "{"
	converse(t, req, "", none, alias, create, exchange{"ListDeployments", "", `{"deployments": ["d-1"]}`}, status("InProgress"), status("Succeeded"), put, moved)
}

func TestOnlyDetachedInterfacesOfFunctionsAreDeletedOutOfTheWay(t *testing.T) {
	const inUse = `<R><Errors><Error><Code>DependencyViolation</Code></Error></Errors></R>`
	one := func(status, description string) exchange {
		return exchange{"DescribeNetworkInterfaces", "the-id", `<R><networkInterfaceSet><item><networkInterfaceId>eni-1</networkInterfaceId><status>` + status +
			`</status><description>` + description + `</description></item></networkInterfaceSet></R>`}
	}
	for _, name := range []string{"Subnet", "SecurityGroup"} {
		req, refused := provider.Request{Type: "AWS::EC2::" + name, PhysicalID: "the-id"}, exchange{"Delete" + name, "", inUse}
		converse(t, req, "", refused, one("available", "AWS Lambda VPC ENI-f"), exchange{"DeleteNetworkInterface", "eni-1", ""}, exchange{"Delete" + name, "", ""})
		converse(t, req, "eni-1 (AWS Lambda VPC ENI-f)", refused, one("in-use", "AWS Lambda VPC ENI-f"))
		converse(t, req, "eni-1 (somebody's)", refused, one("available", "somebody's"))
		converse(t, req, "DependencyViolation", refused, exchange{"DescribeNetworkInterfaces", "", strings.Replace(inUse, "DependencyViolation", "UnauthorizedOperation", 1)})
	}
}

func TestDataGoOnlyAfterTheirFinalSnapshot(t *testing.T) {
	deleting := func(name string) provider.Request {
		return provider.Request{Type: "AWS::" + name, PhysicalID: "x", FinalSnapshot: "last"}
	}
	snapshot := func(s string) exchange {
		return exchange{"DescribeSnapshots", "last", "<R><snapshotSet><item><status>" + s + "</status></item></snapshotSet></R>"}
	}
	none := exchange{"Describe", "", ""}
	converse(t, deleting("EC2::Volume"), "", none, exchange{"CreateSnapshot", "last", "<R><snapshotId>s</snapshotId></R>"}, none, snapshot("pending"), snapshot("completed"), exchange{"DeleteVolume", "", ""})
	converse(t, deleting("EC2::Volume"), "was not deleted", snapshot("error"))
	for name, status := range map[string]string{
		"RDS::DBInstance": "DBInstanceStatus", "RDS::DBCluster": "Status", "ElastiCache::CacheCluster": "CacheClusterStatus", "ElastiCache::ReplicationGroup": "Status",
	} {
		_, kind, _ := strings.Cut(name, "::")
		is := func(s string) exchange {
			return exchange{"Describe", "", fmt.Sprintf("<%[1]ss><%[1]s><%[2]s>%[3]s</%[2]s></%[1]s></%[1]ss>", kind, status, s)}
		}
		converse(t, deleting(name), "", is("modifying"), is("available"), exchange{"Delete" + kind, "SnapshotIdentifier=last !SkipFinalSnapshot=true", ""}, is("deleting"), none)
	}
}

func TestACertificateIsValidatedInItsZoneEvenWhereNobodyWaits(t *testing.T) {
	pending := func(record string) exchange {
		return exchange{"DescribeCertificate", "", `{"Certificate": {"Status": "PENDING_VALIDATION", "DomainValidationOptions": [{"DomainName": "a.example"` + record + `}]}}`}
	}
	converse(t, provider.Request{Type: "AWS::CertificateManager::Certificate", Wait: provider.WaitNone, Properties: directtest.Object(
		`{"DomainName": "a.example", "ValidationMethod": "DNS", "DomainValidationOptions": [{"DomainName": "a.example", "HostedZoneId": "Z1"}]}`)}, "",
		exchange{"RequestCertificate", "IdempotencyToken !Z1", `{"CertificateArn": "c"}`}, pending(""), pending(`, "ResourceRecord": {"Name": "_n.a.example.", "Value": "_v"}`),
		exchange{"POST /2013-04-01/hostedzone/Z1/rrset", "UPSERT CNAME _n.a.example. _v", "<R></R>"}, pending(""), exchange{"ListTags", "", "{}"})
}

func TestAServiceKeepsItsScaledCountAndItsCircuitBreaker(t *testing.T) {
	converse(t, updating("AWS::ECS::Service", "arn:aws:ecs:eu-west-1:111122223333:service/c/s",
		`{"DesiredCount": 2, "TaskDefinition": "t:1", "DeploymentConfiguration": {"DeploymentCircuitBreaker": {"Enable": true, "Rollback": true}}}`,
		`{"DesiredCount": 2, "TaskDefinition": "t:2", "DeploymentConfiguration": {}}`), "",
		exchange{"UpdateService", `t:2 "cluster":"c" !enable !desiredCount !forceNew`, "{}"}, exchange{"DescribeServices", "", `{"services": [{"status": "ACTIVE"}]}`})
}

func TestAnInstanceIsStoppedForNewUserDataAndStartedAgain(t *testing.T) {
	is := func(s string) exchange {
		return exchange{"DescribeInstances", "", "<R><reservationSet><item><instancesSet><item><instanceState><name>" + s + "</name></instanceState></item></instancesSet></item></reservationSet></R>"}
	}
	data, start := exchange{"DescribeInstanceAttribute", "userData", "<R><userData><value>b2xk</value></userData></R>"}, exchange{"StartInstances", "", ""}
	converse(t, updating("AWS::EC2::Instance", "i-1", `{"UserData": "b2xk"}`, `{"UserData": "bmV3"}`), "",
		is("running"), data, exchange{"StopInstances", "", ""}, is("stopping"), data, is("stopped"), data, exchange{"ModifyInstanceAttribute", "UserData.Value=bmV3", ""},
		start, is("stopped"), is("running"), is("running"), exchange{data.call, "", "<R><userData><value>bmV3</value></userData></R>"})
	// The rollback of an update that has failed in between.
	converse(t, updating("AWS::EC2::Instance", "i-1", `{"UserData": "bmV3"}`, `{"UserData": "b2xk"}`), "", is("stopped"), data, start, is("running"), is("running"), data)
}

func TestAWaitConditionFailsWithCloudFormationsReason(t *testing.T) {
	name := "slipway-wait-" + strings.Repeat("a", 32)
	is := func(s string) exchange {
		return exchange{"DescribeStacks", name + " !Signature", "<Stacks><member><StackId>id</StackId><StackName>" + name + "</StackName><StackStatus>" + s + "</StackStatus></member></Stacks>"}
	}
	own := "Wait" + (&direct.Call[int]{Request: provider.Request{Token: "token", LogicalID: "Resource"}}).Mark()
	converse(t, provider.Request{Type: "AWS::CloudFormation::WaitCondition", Wait: provider.WaitNone, Properties: map[string]any{
		"Handle": "https://signals.example/stack/" + name + "/Handle?Signature=s", "Timeout": "60", "Count": "2",
	}}, "WaitCondition timed out", is("CREATE_COMPLETE"), exchange{"GetTemplate", "", `<TemplateBody>{"Resources": {"Earlier": {}}}</TemplateBody>`},
		exchange{"UpdateStack", "Earlier Count Timeout !Signature " + own, ""}, is("UPDATE_IN_PROGRESS"), is("UPDATE_ROLLBACK_COMPLETE"),
		exchange{"DescribeStackEvents", "", "<StackEvents><member><LogicalResourceId>" + own + `</LogicalResourceId><ResourceStatus>CREATE_FAILED</ResourceStatus>
			<ResourceStatusReason>WaitCondition timed out.</ResourceStatusReason></member></StackEvents>`})
}

func TestWhatNoFacetChangesIsLeftToCloudControlWithoutACall(t *testing.T) {
	converse(t, updating("AWS::ElastiCache::ReplicationGroup", "g", `{"NumNodeGroups": 2}`, `{"NumNodeGroups": 3}`), provider.CodeHandOver)
	converse(t, updating("AWS::ElastiCache::ReplicationGroup", "g", `{"SecurityGroupIds": ["sg-1"]}`, `{}`), provider.CodeHandOver)
	converse(t, updating("AWS::RDS::DBInstance", "d", `{"VPCSecurityGroups": ["sg-1"]}`, `{}`), provider.CodeHandOver)
}
