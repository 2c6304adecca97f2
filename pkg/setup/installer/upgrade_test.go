package installer

import (
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/aws/smithy-go"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeplane"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/mode/remote"
	"github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestBootstrapReadsTheAccountsConcurrency(t *testing.T) {
	const withParameter = `{"Parameters": {"AccountConcurrency": {"Type": "Number", "Default": 1000}}, "Resources": {"Queue": {"Type": "AWS::SQS::Queue"}}}`

	for _, c := range []struct {
		name, template, given string
		status                int
		want, says            string
	}{
		{"a new account", withParameter, "", http.StatusOK, "10", "concurrency in " + fakeaws.Region + " is 10"},
		{"a value of the user's", withParameter, "7", http.StatusOK, "7", ""},
		{"no permission", withParameter, "", http.StatusForbidden, "", "Allow lambda:GetAccountSettings"},
		{"a template without the parameter", `{"Resources": {"Queue": {"Type": "AWS::SQS::Queue"}}}`, "", http.StatusOK, "", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			cfg := served(t, func(w http.ResponseWriter, _ *http.Request) {
				w.WriteHeader(c.status)
				_, _ = io.WriteString(w, `{"AccountLimit": {"ConcurrentExecutions": 50, "UnreservedConcurrentExecutions": 10}}`)
			})
			in, said := testInstallation(Options{})
			in.asm = &assembly.Assembly{Stacks: []*assembly.Stack{{Template: []byte(c.template)}}}
			if c.given != "" {
				in.parameters[bootstrap.ConcurrencyParameter] = c.given
			}

			if err := in.fitConcurrency(t.Context(), cfg); err != nil {
				t.Fatal(err)
			}

			if got := in.parameters[bootstrap.ConcurrencyParameter]; got != c.want {
				t.Errorf("the concurrency is %q, want %q", got, c.want)
			}
			if !strings.Contains(said.String(), c.says) {
				t.Errorf("it does not say %q:\n%s", c.says, said)
			}
		})
	}
}

func TestOnlyTheUpgradeOfRelease020WaitsForOpenRuns(t *testing.T) {
	for name, c := range map[string]struct {
		protocol int
		opts     Options
		status   runlog.Status
		refused  bool
	}{
		"an upgrade of release 0.2.0":        {status: runlog.StatusOpen, refused: true},
		"its removal":                        {opts: Options{Destroy: true}, status: runlog.StatusOpen},
		"an upgrade of release 0.3.0":        {protocol: 1, status: runlog.StatusOpen},
		"an upgrade after the run has ended": {status: runlog.StatusClosed},
	} {
		t.Run(name, func(t *testing.T) {
			cfg := fakeplane.Config(fakeaws.New())
			in, _ := testInstallation(c.opts)
			in.before = installedWithProtocol(c.protocol)
			d, _ := in.before.Descriptor(in.name)
			run := runlog.Header{RunID: "a", Root: "a", Kind: runlog.KindDeployment, Command: runlog.CommandDeploy, Status: c.status, CreatedAt: time.Now()}
			if _, err := remote.Connect(cfg, d, "").Log().CreateRun(t.Context(), run); err != nil {
				t.Fatal(err)
			}

			err := in.checkOpenRuns(t.Context(), cfg)

			if c.refused && !codes.InError(err, "runs_open") {
				t.Errorf("got %v, want a refusal", err)
			}
			if !c.refused && err != nil {
				t.Error(err)
			}
		})
	}
}

func TestRelease020IsNotUpgradedIfItsRunsCannotBeListed(t *testing.T) {
	denied := listedRunsOnly{err: errors.New("denied")}
	if err := refuseOpenRuns(t.Context(), denied, "0.2.0"); !codes.InError(err, "unfinished_work_unchecked") {
		t.Errorf("got %v, want a refusal", err)
	}

	lost := listedRunsOnly{err: &smithy.GenericAPIError{Code: "ResourceNotFoundException"}}
	if err := refuseOpenRuns(t.Context(), lost, "0.2.0"); err != nil {
		t.Errorf("a lost table has no runs, but got %v", err)
	}
}
