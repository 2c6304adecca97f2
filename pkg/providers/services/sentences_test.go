package services

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/sdktest"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// firstWait returns the progress with which a create first waits, and that of a peek at it. Every request gets the same response.
func firstWait(t *testing.T, req provider.Request, status int, response string) (created, peeked provider.Progress) {
	t.Helper()
	req.LogicalID = "Resource"
	req.Token = "token"
	p := sdktest.Provider(t, setOf(req.Type), req.Type, clocktest.NewFake(time.Unix(0, 0)), func(r *http.Request, _ string) (int, string) {
		if strings.Contains(r.URL.Path, "hostedzone") {
			return http.StatusOK, "<R></R>"
		}
		return status, response
	})
	created, err := p.Create(t.Context(), req)
	if err != nil || created.Handle == nil {
		t.Fatalf("got %+v, %v; want a wait", created, err)
	}
	req.Peek = true
	if created.Handle.Passive {
		if peeked, err = p.Poll(t.Context(), req, *created.Handle); err != nil {
			t.Fatal(err)
		}
	}
	return created, peeked
}

func TestACertificateSaysWhatItsValidationNeeds(t *testing.T) {
	option := func(domain, status string) string {
		name := strings.TrimPrefix(domain, "*.")
		return `{"DomainName": "` + domain + `", "ValidationStatus": "` + status + `", "ResourceRecord": {"Name": "_n.` + name + `.", "Value": "_v.` + name + `."}}`
	}
	const inZone = `[{"DomainName": "a.example", "HostedZoneId": "Z1"}]`
	a, b := option("a.example", "PENDING_VALIDATION"), option("b.example", "PENDING_VALIDATION")
	for _, c := range []struct{ name, declared, described, want string }{
		{"two domains", "[]", a + "," + b, "these DNS records: _n.a.example. CNAME _v.a.example., _n.b.example. CNAME _v.b.example."},
		{"a wildcard shares its record", "[]", a + "," + option("*.a.example", "PENDING_VALIDATION"), "this DNS record: _n.a.example. CNAME _v.a.example."},
		{"one is validated", "[]", option("a.example", "SUCCESS") + "," + b, "this DNS record: _n.b.example. CNAME _v.b.example."},
		{"one is in Route 53", inZone, a + "," + b, "this DNS record: _n.b.example. CNAME _v.b.example."},
		{"all are in Route 53", inZone, a + "," + option("*.a.example", "PENDING_VALIDATION"), "serve the domain"},
		{"by email", "[]", `{"DomainName": "a.example", "ValidationMethod": "EMAIL"}`, "validation email"},
	} {
		req := creating("AWS::CertificateManager::Certificate", `{"DomainName": "a.example", "ValidationMethod": "DNS", "DomainValidationOptions": `+c.declared+`}`)
		created, peeked := firstWait(t, req, http.StatusOK, `{"Certificate": {"CertificateArn": "c", "Status": "PENDING_VALIDATION", "DomainValidationOptions": [`+c.described+`]}}`)
		if !strings.HasSuffix(created.Waiting, c.want) || peeked.Waiting != created.Waiting {
			t.Errorf("%s: it says %q (%v) and then %q, want %q", c.name, created.Waiting, created.Retrying, peeked.Waiting, c.want)
		}
	}
}

func TestAServiceSaysHowManyOfItsTasksRunAndHaveFailed(t *testing.T) {
	req := creating("AWS::ECS::Service", `{"ServiceName": "s"}`)
	req.Wait = provider.WaitFull
	req.Repeat = true // The service that the provider finds is its own.
	mark := (&sdk.Call[int]{Request: provider.Request{Token: "token", LogicalID: "Resource"}}).Mark()
	created, _ := firstWait(t, req, http.StatusOK, `{"services": [{"serviceArn": "arn:aws:ecs:eu-west-1:111122223333:service/c/s", "status": "ACTIVE",
		"tags": [{"key": "`+sdk.MarkKey+`", "value": "`+mark+`"}],
		"deployments": [{"id": "d", "status": "PRIMARY", "rolloutState": "IN_PROGRESS", "desiredCount": 3, "runningCount": 1, "failedTasks": 4}]}]}`)
	if want := "the ECS deployment has 1 of 3 tasks running, and 4 failed"; created.Waiting != want {
		t.Errorf("it says %q, want %q", created.Waiting, want)
	}
}

func TestAProviderReportsTheErrorThatItRetries(t *testing.T) {
	req := creating("AWS::CertificateManager::Certificate", `{"DomainName": "a.example"}`)
	created, _ := firstWait(t, req, http.StatusInternalServerError, jsonError("InternalFailure the service is down"))
	if e := created.Retrying; e == nil || e.Code != "InternalFailure" || e.Message != "the service is down" {
		t.Errorf("it reports %v", e)
	}
}

func TestAnAliasGetsItsConcurrencyOnceLambdaHasRemovedItsOwnWeights(t *testing.T) {
	const arn = "arn:aws:lambda:eu-west-1:111122223333:function:f:live"
	alias := func(version, executions string) string {
		return `{"FunctionVersion": "` + version + `", "ProvisionedConcurrencyConfig": {"ProvisionedConcurrentExecutions": ` + executions + `}}`
	}
	concurrency := func(status string) exchange {
		return exchange{"GetProvisionedConcurrencyConfig", "", `{"Status": "` + status + `", "RequestedProvisionedConcurrentExecutions": 2}`}
	}
	update := []exchange{{"GetAlias", "", `{"FunctionVersion": "1"}`}, concurrency("READY"), {"UpdateAlias", "", "{}"}}
	weighted := exchange{"GetAlias", "", `{"FunctionVersion": "2", "RoutingConfig": {"AdditionalVersionWeights": {"1": 1.0}}}`}
	plain := exchange{"GetAlias", "", `{"FunctionVersion": "2"}`}
	put := []exchange{{"PutProvisionedConcurrencyConfig", "", "{}"}, concurrency("READY"), plain, concurrency("READY")}
	rejected := exchange{"PutProvisionedConcurrencyConfig", "", jsonError("InvalidParameterValueException Alias with weights can not be used with Provisioned Concurrency")}

	both := updating("AWS::Lambda::Alias", arn, alias("1", "1"), alias("2", "2"))
	runScript(t, both, "", slices.Concat(update, times(30, weighted, concurrency("IN_PROGRESS")), []exchange{plain}, put)...)
	runScript(t, both, "could not be allocated", slices.Concat(update, []exchange{weighted, concurrency("FAILED")})...)
	both.Undoing = true
	runScript(t, both, "", slices.Concat(update, []exchange{weighted, concurrency("FAILED")}, put)...)

	alone := updating("AWS::Lambda::Alias", arn, alias("2", "1"), alias("2", "2"))
	runScript(t, alone, "", slices.Concat([]exchange{rejected, weighted, concurrency("IN_PROGRESS")}, put)...)
	runScript(t, alone, "Alias with weights", rejected, plain)
}

func TestAGroupWithoutAVPCIsReadByTheNameThatCloudFormationHas(t *testing.T) {
	const typeName = "AWS::EC2::SecurityGroup"
	p := sdktest.Provider(t, setOf(typeName), typeName, clocktest.NewFake(time.Unix(0, 0)), func(_ *http.Request, sent string) (int, string) {
		if sdktest.Field(sent, "GroupName.1") == "App-Group-1X" {
			return reply("DescribeSecurityGroups", "<R><securityGroupInfo><item><groupId>sg-1</groupId></item></securityGroupInfo></R>")
		}
		return reply(sdktest.Field(sent, "Action"), "<R></R>")
	})
	live, err := p.Read(t.Context(), provider.Request{Type: typeName, PhysicalID: "App-Group-1X"})
	if err != nil || live.Attributes["Id"] != "sg-1" {
		t.Errorf("got %+v, %v; want the group sg-1", live, err)
	}
}
