package selftest

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/mode/local"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/setup/doctor/finding"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// faulty calls a function before each create and delete, and fails the operation if that returns an error.
type faulty struct {
	provider.Provider
	before func(operation string) error
}

func (f faulty) Create(ctx context.Context, req provider.Request) (provider.Progress, error) {
	if err := f.before("create " + req.LogicalID); err != nil {
		return provider.Progress{}, err
	}
	if req.LogicalID == "Custom" { // Unlike AWS, the sandbox would keep the handler of a retained custom resource from being deleted.
		return provider.Progress{Done: true, PhysicalID: "self-test"}, nil
	}
	return f.Provider.Create(ctx, req)
}

func (f faulty) Delete(ctx context.Context, req provider.Request) (provider.Progress, error) {
	if err := f.before("delete " + req.LogicalID); err != nil {
		return provider.Progress{}, err
	}
	return f.Provider.Delete(ctx, req)
}

// inSandbox returns the test of --direct on the sandbox, which executes runs with the same code.
func inSandbox(t *testing.T, before func(operation string) error) *Direct {
	p, err := local.Open(t.Context(), local.Options{Dir: t.TempDir(), WrapProvider: func(p provider.Provider) provider.Provider { return faulty{p, before} }})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = p.Close() })
	account, region, err := p.Identity(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return &Direct{Test{Plane: p, Account: account, Region: region, Caller: "me", Clock: clock.Real{}, Progress: func(string) {}}}
}

func agree([]string) error { return nil }

func failingAt(at string) func(string) error {
	return func(operation string) error {
		if operation != at {
			return nil
		}
		return &provider.Error{Kind: provider.KindInvalid, Code: "Marker", Message: "the request is not valid"}
	}
}

func failures(checks []finding.Check) []finding.Check {
	return slices.DeleteFunc(slices.Clone(checks), func(c finding.Check) bool { return c.Verdict == finding.OK })
}

func wantNothingLeft(t *testing.T, d *Direct) {
	t.Helper()
	resources, listErr := d.Plane.Capabilities().Simulation.List(t.Context(), sandbox.Filter{})
	files, err := d.Plane.States().Objects.List(t.Context(), d.Plane.States().OwnPrefix()+"/"+StackPrefix, objectstore.Bounds{})
	if err := errors.Join(listErr, err); err != nil || len(resources)+len(files) > 0 {
		t.Errorf("the test has left %+v and %+v, %v", resources, files, err)
	}
}

func TestTheDirectTestPassesAndLeavesNothing(t *testing.T) {
	d := inSandbox(t, failingAt(""))
	checks, err := d.Run(t.Context(), agree)
	if err != nil || len(checks) != len(directSteps())+1 || len(failures(checks)) > 0 {
		t.Errorf("got %+v, %v; want every step and the destroy to pass", checks, err)
	}
	wantNothingLeft(t, d)
}

func TestAFailedStepShowsItsErrorAndLeavesNothing(t *testing.T) {
	for resource, step := range map[string]string{"Second": "deploy", "Third": "rollback", "Role": "custom resource", "Custom": "custom resource"} {
		t.Run(resource, func(t *testing.T) {
			d := inSandbox(t, failingAt("create "+resource))
			checks, err := d.Run(t.Context(), agree)
			failed := failures(checks)
			if err != nil || len(failed) != 1 || !strings.HasSuffix(failed[0].Name, step) || !strings.Contains(failed[0].Detail, "Marker") ||
				!strings.Contains(failed[0].Next, "slipway diagnose") {
				t.Errorf("got %+v, %v; want only the step %q to fail, with its error", failed, err, step)
			}
			wantNothingLeft(t, d)
		})
	}
}

func TestAnInterruptedTestLeavesNothing(t *testing.T) {
	for _, resource := range []string{"First", "Third", "Handler"} {
		t.Run(resource, func(t *testing.T) {
			ctx, interrupt := context.WithCancel(t.Context())
			defer interrupt()
			d := inSandbox(t, func(operation string) error {
				if operation == "create "+resource {
					interrupt()
				}
				return nil
			})
			checks, err := d.Run(ctx, agree)
			if failed := failures(checks); err != nil || len(failed) != 1 || failed[0].Detail != "the test was interrupted" {
				t.Errorf("got %+v, %v; want one interrupted step", failed, err)
			}
			wantNothingLeft(t, d)
		})
	}
}

func TestNothingIsCreatedWithoutConsent(t *testing.T) {
	declined := errors.New("declined")
	d := inSandbox(t, func(operation string) error {
		t.Errorf("the test has sent: %s", operation)
		return declined
	})
	if _, err := d.Run(t.Context(), func([]string) error { return declined }); !errors.Is(err, declined) {
		t.Errorf("got %v, want %v", err, declined)
	}
}

func TestAStackThatRemainsIsNamedByThisTestAndTheNext(t *testing.T) {
	d := inSandbox(t, failingAt("delete Second"))
	var command string
	checks, err := d.Run(t.Context(), func(stacks []string) error {
		command = d.destroyCommand(stacks[0], d.Region).String()
		return nil
	})
	if failed := failures(checks); err != nil || len(failed) != 1 || !strings.Contains(failed[0].Next, command) {
		t.Errorf("got %+v, %v; want the destroy to fail, and to name %s", failed, err, command)
	}
	d.checks = nil
	checks, err = d.Run(t.Context(), agree)
	if err != nil || checks[0].Verdict != finding.Warning || !strings.Contains(checks[0].Next, command) {
		t.Errorf("the next test got %+v, %v; want a warning that names %s", checks, err, command)
	}
}
