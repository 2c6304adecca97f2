package doctor

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy/attached/attachedtest"
	"github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/setup/doctor/finding"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// only is a test helper that asserts that exactly one check was reported, with the given verdict and text.
func (x *checkRun) only(t *testing.T, verdict finding.Verdict, says string) {
	t.Helper()
	if len(x.checks) != 1 || x.checks[0].Verdict != verdict || !strings.Contains(x.checks[0].Detail+x.checks[0].Next, says) {
		t.Errorf("got %+v, want %s with %q", x.checks, verdict, says)
	}
}

func TestTheAdmissionPolicyIsChecked(t *testing.T) {
	for _, c := range []struct {
		body    string
		verdict finding.Verdict
		says    string
	}{
		{"", finding.Failed, "there is no slipway/policy.json"},
		{`{"version": 1, "rules": []}`, finding.OK, "no errors"},
		{`{"version": 1, "rule": []}`, finding.Failed, "can't be used"},
		{`{"version": 1, "plans": [{"name": "keep", "cel": "1 +"}]}`, finding.Failed, "keep"},
		{`{"version": 1, "freezes": [{"reason": "sale", "until": "2999-01-01T00:00:00Z", "stacks": ["Prod/*"]}]}`, finding.Warning, `Did you mean "Prod-*"?`},
		{`{"version": 1, "rules": [{"principals": ["*"], "stacks": ["*"]}, {"principals": ["*"], "stacks": ["prod"], "approval": {"by": ["AIDA"]}}]}`, finding.Warning, "shadows"},
	} {
		x, objects := &checkRun{}, &memory.Objects{}
		if c.body != "" {
			if _, err := objects.Put(t.Context(), layout.PolicyKey, []byte(c.body), objectstore.Condition{}); err != nil {
				t.Fatal(err)
			}
		}
		x.policy(t.Context(), objects, descriptor.Descriptor{Account: planeAccount})
		x.only(t, c.verdict, c.says)
	}
}

func TestAnExecutionRoleThatCanWriteThePolicyIsReported(t *testing.T) {
	const bucket, all = "cdkd-state-" + planeAccount, `{"Effect":"Allow","Action":"*","Resource":"*"}`
	guard, err := json.Marshal(bootstrap.Installation{Plane: "slipway", Account: planeAccount, Region: "eu-west-1", StateBucket: bucket}.Guard())
	if err != nil {
		t.Fatal(err)
	}
	cfg := attachedtest.IAM{Roles: map[string]attachedtest.Role{
		"open": {Inline: map[string]string{"all": all}}, "guarded": {Inline: map[string]string{"all": all, "guard": string(guard)}},
	}}.Config(t)
	for role, want := range map[string][]finding.Verdict{"open": {finding.OK, finding.Warning, finding.Warning}, "guarded": {finding.OK, finding.Warning}} {
		x := &checkRun{Patient: Patient{Config: cfg}, account: planeAccount, planeBucket: bucket}
		x.executionRole(t.Context(), "arn:aws:iam::"+planeAccount+":role/"+role, nil)
		if !slices.EqualFunc(x.checks, want, func(c finding.Check, v finding.Verdict) bool { return c.Verdict == v }) {
			t.Errorf("%s: got the checks %+v, want the verdicts %v", role, x.checks, want)
		}
	}
}

func TestBootstrapIsSuggestedOnlyForANewerCLI(t *testing.T) {
	for release, says := range map[string]string{"0.4.0": "`slipway bootstrap`", "0.2.0": "Upgrade the command line", "mine": "can't tell"} {
		x := &checkRun{Patient: Patient{Release: release}}
		x.release(descriptor.Descriptor{Release: "0.3.0", Protocol: descriptor.Protocol})
		x.only(t, finding.Warning, says)
	}
}

func TestAnOutdatedControlPlaneIsReportedWithTheToolThatUpgradesIt(t *testing.T) {
	for byOtherTool, says := range map[bool]string{false: "`slipway bootstrap`", true: "the tool that has installed it"} {
		x := &checkRun{Patient: Patient{Release: "mine"}, byOtherTool: byOtherTool}

		x.release(descriptor.Descriptor{Release: "0.11.0", Protocol: descriptor.Protocol - 1})

		x.only(t, finding.Warning, says)
		x.only(t, finding.Warning, "refuses this control plane")
	}
}

func TestTheLimitIsComparedWithTheAccountsConcurrency(t *testing.T) {
	for _, c := range []struct {
		then, limit, now int
		verdict          finding.Verdict
		says             string
	}{
		{1000, 0, 1000, finding.OK, "limit is 500"}, {1000, 100, 400, finding.OK, "limit is 100"}, {1000, 0, 10, finding.Warning, "will throttle"},
		{10, 0, 1000, finding.Warning, "sets the limit to 500"}, {10, 50, 10, finding.Warning, "will throttle"}, {1000, 0, 0, finding.Unknown, "lambda:GetAccountSettings"},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			if c.now == 0 {
				w.WriteHeader(http.StatusForbidden)
			}
			fmt.Fprintf(w, `{"AccountLimit": {"UnreservedConcurrentExecutions": %d}}`, c.now)
		}))
		x := &checkRun{Patient: Patient{Config: attachedtest.IAM{}.Config(t)}}
		x.Config.BaseEndpoint = &server.URL
		x.concurrency(t.Context(), descriptor.Descriptor{AccountConcurrency: c.then, ConcurrencyLimit: c.limit})
		x.only(t, c.verdict, c.says)
		server.Close()
	}
}

func TestIAMRightsWithoutABoundaryAreReported(t *testing.T) {
	all := iampolicy.Allow("", []string{"iam:*"}, "*")
	open := iampolicy.New(all)
	bounded := iampolicy.New(all.If("StringEquals", "iam:PermissionsBoundary", "boundary"))
	for name, c := range map[string]struct {
		policy   iampolicy.Document
		boundary *iampolicy.Document
		want     int
	}{
		"no boundary":                      {open, nil, 1},
		"a boundary that is not passed on": {open, &open, 1},
		"a boundary that demands itself":   {open, &bounded, 0},
		"a policy that demands a boundary": {bounded, nil, 0},
	} {
		x := &checkRun{planeBucket: "state"}
		x.unboundedIAM("role", iampolicy.Grants{Policies: []iampolicy.Document{c.policy}, Boundary: c.boundary})
		if len(x.checks) != c.want {
			t.Errorf("%s: got %+v, want %d warnings", name, x.checks, c.want)
		}
	}
}
