package services

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/sdktest"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// setOf returns Slipway's implementation of the AWS service that a resource type belongs to.
func setOf(typeName string) sdk.Set {
	all := All()
	return all[slices.IndexFunc(all, func(s sdk.Set) bool {
		return slices.ContainsFunc(s.Coverage(), func(c sdk.Coverage) bool { return c.Type == typeName })
	})]
}

// reply builds the HTTP response to a call. The body can have three forms:
//
//	{…}       JSON, which is returned unchanged.
//	<R>…</R>  XML. R is renamed to "{call}Response", as the SDK expects, unless the call is a REST method and path.
//	other     XML content, which is wrapped in the envelope of the AWS query protocol.
func reply(call, body string) (int, string) {
	if strings.HasPrefix(body, "<R>") && !strings.Contains(call, " ") {
		return http.StatusOK, strings.NewReplacer("<R>", "<"+call+"Response>", "</R>", "</"+call+"Response>").Replace(body)
	}
	if strings.HasPrefix(body, "{") || strings.HasPrefix(body, "<R>") {
		return http.StatusOK, body
	}
	return sdktest.Result(call, body)
}

// slow lists the types that take time to stabilize. `answer` is the response to every API call, with STATE as a placeholder. `states` lists
// the values for STATE: the initial state, the successful state and, if there is one, the failed state.
var slow = []struct {
	typeName, properties, answer, states string
	// from is the least strict wait mode in which the provider waits for this type. The order is WaitNone, WaitDefault, WaitFull.
	from provider.WaitMode
}{
	{"CloudFront::Distribution", `{"DistributionConfig": {"Enabled": true, "Origins": [{"Id": "o", "DomainName": "d"}],
		"DefaultCacheBehavior": {"TargetOriginId": "o", "ViewerProtocolPolicy": "allow-all"}}}`, `<R><Id>E1</Id><Status>STATE</Status></R>`, "InProgress Deployed", provider.WaitFull},
	{"ECS::Service", `{"ServiceName": "s"}`, `{"services": [{"deployments": [{"id": "1", "status": "PRIMARY", "rolloutState": "STATE"}]}]}`,
		"IN_PROGRESS COMPLETED FAILED", provider.WaitFull},
	{"EC2::Instance", `{"ImageId": "ami-1"}`, `<R><instancesSet><item><instanceId>i-1</instanceId></item></instancesSet><reservationSet><item><instancesSet><item>
		<instanceId>i-1</instanceId><instanceState><name>STATE</name></instanceState></item></instancesSet></item></reservationSet></R>`, "pending running terminated", ""},
	{"EC2::Volume", `{"Size": 1}`, `<R><volumeId>v</volumeId><volumeSet><item><volumeId>v</volumeId><status>STATE</status></item></volumeSet></R>`, "creating available error", ""},
	{"EC2::VPCEndpoint", `{"VpcId": "v"}`, `<R><vpcEndpoint><vpcEndpointId>e</vpcEndpointId></vpcEndpoint><vpcEndpointSet><item><state>STATE</state></item></vpcEndpointSet></R>`,
		"pending available failed", ""},
	{"ElasticLoadBalancingV2::LoadBalancer", `{"Name": "b"}`, `<LoadBalancers><member><LoadBalancerArn>b</LoadBalancerArn><State><Code>STATE</Code></State></member></LoadBalancers>`,
		"provisioning active failed", ""},
	{"AutoScaling::AutoScalingGroup", `{"AutoScalingGroupName": "g", "MinSize": 1, "MaxSize": 1}`, `<AutoScalingGroups><member><DesiredCapacity>1</DesiredCapacity><Instances><member>
		<HealthStatus>Healthy</HealthStatus><LifecycleState>STATE</LifecycleState></member></Instances></member></AutoScalingGroups>
		<Activities><member><StatusCode>STATE</StatusCode><StatusMessage>no image</StatusMessage></member></Activities>`, "Pending InService Failed", ""},
	{"RDS::DBInstance", `{"DBInstanceIdentifier": "d", "DBInstanceClass": "c", "Engine": "e"}`, `<DBInstances><DBInstance><DBInstanceStatus>STATE</DBInstanceStatus></DBInstance></DBInstances>`,
		"creating available incompatible-network", ""},
	{"RDS::DBCluster", `{"DBClusterIdentifier": "d", "Engine": "e"}`, `<DBClusters><DBCluster><Status>STATE</Status></DBCluster></DBClusters>`, "creating available failed", ""},
	{"ElastiCache::CacheCluster", `{"ClusterName": "c"}`, `<CacheClusters><CacheCluster><CacheClusterStatus>STATE</CacheClusterStatus></CacheCluster></CacheClusters>`,
		"creating available incompatible-network", ""},
	{"ElastiCache::ReplicationGroup", `{"ReplicationGroupId": "g", "ReplicationGroupDescription": "d"}`,
		`<ReplicationGroups><ReplicationGroup><Status>STATE</Status></ReplicationGroup></ReplicationGroups>`, "creating available create-failed", ""},
	{"EFS::MountTarget", `{"FileSystemId": "f", "SubnetId": "s"}`, `{"MountTargetId": "m", "MountTargets": [{"MountTargetId": "m", "LifeCycleState": "STATE"}]}`, "creating available error", ""},
	{"CertificateManager::Certificate", `{"DomainName": "d"}`, `{"Certificate": {"CertificateArn": "c", "Status": "STATE"}}`, "PENDING_VALIDATION ISSUED FAILED", ""},
	{"Route53::HostedZone", `{"Name": "n"}`, `<R><ChangeInfo><Id>c</Id><Status>STATE</Status></ChangeInfo><HostedZone><Id>Z</Id></HostedZone></R>`, "PENDING INSYNC", ""},
	{"Route53::RecordSet", `{"HostedZoneId": "Z", "Name": "*.N", "Type": "A"}`, `<R><ChangeInfo><Id>c</Id><Status>STATE</Status></ChangeInfo>
		<ResourceRecordSets><ResourceRecordSet><Name>\052.n.</Name><Type>A</Type></ResourceRecordSet></ResourceRecordSets></R>`, "PENDING INSYNC", ""},
}

func TestEachModeWaitsForItsLevelAndReportsFailuresUntilThen(t *testing.T) {
	const takes = 10 // the number of calls before the resource reaches its final state
	for _, c := range slow {
		states := strings.Fields(c.states)
		typeName := "AWS::" + c.typeName
		for _, mode := range []provider.WaitMode{provider.WaitNone, provider.WaitDefault, provider.WaitFull} {
			for bad, end := range states[1:] {
				calls := 0
				done, err := sdktest.Operation{
					Types: setOf(typeName), Request: provider.Request{Type: typeName, Properties: sdktest.Object(c.properties), Wait: mode},
					Answer: func(call, _ string) (int, string) {
						calls++
						if calls == 1 && call == "DescribeLoadBalancers" {
							return reply(call, "")
						}
						if calls == 1 && c.typeName == "Route53::RecordSet" {
							return reply(call, "<R></R>")
						}
						if call == "CreateService" {
							return reply(call, `{"service": {"serviceArn": "a/c/s"}}`)
						}
						return reply(call, strings.ReplaceAll(c.answer, "STATE", map[bool]string{false: states[0], true: end}[calls > takes]))
					},
				}.Follow(t)
				waits := mode == provider.WaitFull || mode == c.from
				failure, failed := errors.AsType[*provider.Error](err)
				if waits != (calls > takes) || failed != (waits && bad == 1) || failed && failure.PhysicalID == "" || calls > 100 {
					t.Errorf("%s, mode %q, ending %s: %d calls, %v", c.typeName, mode, end, calls, err)
				}
				if err == nil && done.Unstable == waits {
					t.Errorf("%s, mode %q, ending %s: Unstable is %t, want %t", c.typeName, mode, end, done.Unstable, !waits)
				}
				if mode == provider.WaitDefault && !waits && resourcetype.Of(typeName).StabilizesLate == nil {
					t.Errorf("%s is not awaited by default, want the fact StabilizesLate", c.typeName)
				}
			}
		}
	}
}

func TestAReadTellsAFailingServiceFromASlowOne(t *testing.T) {
	const service = "AWS::ECS::Service"
	for deployment, want := range map[string]bool{
		`"rolloutState": "IN_PROGRESS", "runningCount": 0, "failedTasks": 0`: false,
		`"rolloutState": "IN_PROGRESS", "runningCount": 0, "failedTasks": 1`: true,
		`"rolloutState": "IN_PROGRESS", "runningCount": 1, "failedTasks": 1`: false,
		`"rolloutState": "IN_PROGRESS", "runningCount": 1, "failedTasks": 3`: true,
		`"rolloutState": "IN_PROGRESS", "runningCount": 2, "failedTasks": 3`: false,
		`"rolloutState": "COMPLETED", "runningCount": 0, "failedTasks": 3`:   false,
		`"rolloutState": "FAILED", "runningCount": 1, "failedTasks": 0`:      true,
	} {
		p := sdktest.Provider(t, setOf(service), service, clocktest.NewFake(time.Unix(0, 0)), func(*http.Request, string) (int, string) {
			return http.StatusOK, `{"services": [{"serviceArn": "a/c/s", "status": "ACTIVE",
				"deployments": [{"id": "d", "status": "PRIMARY", "desiredCount": 2, ` + deployment + `}]}]}`
		})

		found, err := p.Read(t.Context(), provider.Request{Type: service, PhysicalID: "a/c/s", Wait: provider.WaitFull})
		if err != nil {
			t.Fatal(err)
		}
		if found.Failing != want {
			t.Errorf("%s: Failing is %t, want %t", deployment, found.Failing, want)
		}
	}
}

func TestAServiceIsUnstableAfterAnUpdateUnlessOnlyItsTagsHaveChanged(t *testing.T) {
	for properties, want := range map[string]bool{
		`{"TaskDefinition": "t:2"}`: true,
		`{"TaskDefinition": "t:1", "Tags": [{"Key": "commit", "Value": "2"}]}`: false,
	} {
		done, err := sdktest.Operation{
			Types: setOf("AWS::ECS::Service"),
			Request: provider.Request{
				Type: "AWS::ECS::Service", PhysicalID: "a/c/s", Wait: provider.WaitNone,
				Previous: sdktest.Object(`{"TaskDefinition": "t:1"}`), Properties: sdktest.Object(properties),
			},
			Answer: func(call, _ string) (int, string) {
				return reply(call, `{"services": [{"serviceArn": "a/c/s", "status": "ACTIVE"}]}`)
			},
		}.Follow(t)
		if err != nil || done.Unstable != want {
			t.Errorf("%s: Unstable is %t with the error %v, want %t", properties, done.Unstable, err, want)
		}
	}
}

func TestTheWaitForAServiceFailsAfterThreeFailedTasksAndTenMinutesWithoutProgress(t *testing.T) {
	for name, c := range map[string]struct {
		failed  int
		undoing bool
		fails   bool
	}{
		"a crashing image": {failed: 3, fails: true},
		"a slow start":     {failed: 2},
		"a rollback":       {failed: 3, undoing: true},
	} {
		t.Run(name, func(t *testing.T) {
			const service = "AWS::ECS::Service"
			now := clocktest.NewFake(time.Unix(0, 0))
			p := sdktest.Provider(t, setOf(service), service, now, func(*http.Request, string) (int, string) {
				described := fmt.Sprintf(`{"serviceArn": "a/c/s", "status": "ACTIVE", "deployments": [{"id": "d", "status": "PRIMARY",
					"rolloutState": "IN_PROGRESS", "desiredCount": 2, "runningCount": 0, "failedTasks": %d}]}`, c.failed)
				return http.StatusOK, `{"service": ` + described + `, "services": [` + described + `]}`
			})
			req := provider.Request{
				Type: service, PhysicalID: "a/c/s", Wait: provider.WaitFull, Undoing: c.undoing,
				Previous: map[string]any{"TaskDefinition": "good"}, Properties: map[string]any{"TaskDefinition": "bad"},
			}
			progress, err := p.Update(t.Context(), req)
			if err != nil || progress.Handle == nil {
				t.Fatalf("got %+v, %v; want a wait", progress, err)
			}

			now.Advance(9 * time.Minute)
			if progress, err = p.Poll(t.Context(), req, *progress.Handle); err != nil {
				t.Fatalf("after nine minutes: %v", err)
			}

			now.Advance(2 * time.Minute)
			if _, err = p.Poll(t.Context(), req, *progress.Handle); (err != nil) != c.fails {
				t.Errorf("after eleven minutes the error is %v, want one: %t", err, c.fails)
			}
		})
	}
}
