package e2e

import (
	"context"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/mode/local"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// withholding is a provider whose reads lack a property. If says is true, it reports the property as unread.
type withholding struct {
	provider.Provider
	property string
	says     bool
}

func (w withholding) Read(ctx context.Context, req provider.Request) (provider.Snapshot, error) {
	live, err := w.Provider.Read(ctx, req)
	live.Properties = collections.Omit(live.Properties, w.property)
	if w.says {
		live.Unread = append(live.Unread, w.property)
	}
	return live, err
}

func (k deployedProject) withholding(property string, says bool) deployedProject {
	k.open = func(ctx context.Context, g command.GlobalFlags) (plane.Plane, error) {
		wrap := func(p provider.Provider) provider.Provider { return withholding{p, property, says} }
		p, err := local.Open(ctx, local.Options{Dir: g.LocalDir, WrapProvider: wrap})
		if err != nil {
			return nil, err
		}
		return p, p.Start()
	}
	return k
}

func TestARollbackKeepsAnEnvironmentThatTheReadLacked(t *testing.T) {
	inMode := func(mode string) string { return function + `,"Environment":{"Variables":{"MODE":"` + mode + `"}}` }
	for says, want := range map[bool]string{
		false: "AWS did not return Environment before the update, so the rollback has used the earlier template",
		true:  "(Environment) could not be read, so the plan uses the recorded ones",
	} {
		k := newDeployedProject(t, templateOfIt("AWS::Lambda::Function", inMode("a")))
		k.withholding("Environment", says).expectRun("deploy --yes --app "+appWith(t, "AWS::Lambda::Function", inMode("b"), failing), command.ExitFailed, want)
		k.expectRun("drift", command.ExitDone, "1 in sync")
		k.changeOutOfBand("It", func(live object) {
			if environment, _ := live["Environment"].(object); environment == nil || environment["Variables"].(object)["MODE"] != "a" {
				t.Errorf("after the rollback, the environment is %v", environment)
			}
		})
	}
}

func TestThePlanOfARollbackShowsALaterHotfix(t *testing.T) {
	k := newDeployedProject(t, templateOfIt("AWS::S3::Bucket", expiring("30", "14")))
	k.expectRun("deploy --yes --no-rollback --app "+appWith(t, "AWS::S3::Bucket", expiring("30", "7"), failing), command.ExitFailed)
	if text := k.expectRun("rollback App --dry-run", command.ExitDone); strings.Contains(text, "changed outside") {
		t.Errorf("nobody has changed the bucket:\n%s", text)
	}
	k.setByHand(expiring("3650", "7"))
	k.expectRun("rollback App --dry-run", command.ExitDone, "from 3650 to 30 for some objects (changed outside Slipway)", "--orphan It")
	k.expectRun("rollback App --yes --orphan It", command.ExitDone)
	k.expectRun("drift", command.ExitFailed, "3650")
}

func TestThePlanOfARollbackShowsTheAccessThatAHotfixHasRevoked(t *testing.T) {
	k := newDeployedProject(t, templateOfIt("AWS::IAM::Role", trusting("a.amazonaws.com", "b.amazonaws.com")))
	for _, more := range []string{"c.amazonaws.com", "d.amazonaws.com"} {
		k.expectRun("deploy --yes --no-rollback --app "+appWith(t, "AWS::IAM::Role", trusting("a.amazonaws.com", "b.amazonaws.com", more), failing), command.ExitFailed)
	}
	k.setByHand(trusting("a.amazonaws.com", "d.amazonaws.com"))
	k.expectRun("rollback App --yes", command.ExitDone, "b.amazonaws.com", "changed outside Slipway")
	k.expectRun("drift", command.ExitDone, "1 in sync")
}

func TestThePlanOfARollbackTellsAFailedUpdateFromAHotfix(t *testing.T) {
	const group = "AWS::Logs::LogGroup"
	k := newDeployedProject(t, templateOfIt(group, `"RetentionInDays":3`))
	k.hooked(func(call string, _ provider.Request) error {
		if call == "update" {
			return &provider.Error{Kind: provider.KindInvalid, Code: "ValidationException", Message: "no"}
		}
		return nil
	}).expectRun("deploy --yes --no-rollback --app "+appWith(t, group, `"RetentionInDays":7`), command.ExitFailed)
	for days, isHotfix := range map[string]bool{"3": false, "7": false, "14": true} {
		k.setByHand(`"RetentionInDays":` + days)
		if text := k.expectRun("rollback App --revert-failed --dry-run", command.ExitDone); strings.Contains(text, "changed outside Slipway") != isHotfix {
			t.Errorf("with %s days, the plan is:\n%s", days, text)
		}
	}
}
