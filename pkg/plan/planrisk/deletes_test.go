package planrisk

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

func TestAnInstanceIsAtRiskAndNeedsNoForce(t *testing.T) {
	const lost = "the data on its volumes is lost"
	replaced := func(paths ...string) diff.Change {
		c := diff.Change{Action: diff.ActionReplace}
		for _, path := range paths {
			c.Changes = append(c.Changes, diff.PropertyChange{Path: path, Replacement: schema.ReplaceAlways})
		}
		return c
	}
	updated := func(path string) diff.Change {
		return diff.Change{Action: diff.ActionUpdate, MayReplace: true, Changes: []diff.PropertyChange{{Path: path, Replacement: schema.ReplaceMaybe}}}
	}
	for want, c := range map[string]diff.Change{
		"":                                       updated("InstanceType"),
		"is deleted, and " + lost:                {Action: diff.ActionDelete},
		"is replaced, and " + lost:               replaced("ImageId", "SubnetId"),
		"may be replaced, in which case " + lost: updated("BlockDeviceMappings"),
		"is replaced because of a new image, and " + lost + " (in the CDK, cachedInContext: true pins an image)": replaced("ImageId"),
	} {
		c.Type = "AWS::EC2::Instance"
		v := plan.StackView{Command: "deploy", Changes: []diff.Change{c}}

		got := ""
		for _, risk := range DataRisks(v) {
			got += risk.Reason
		}
		if got != want {
			t.Errorf("the reason is %q, want %q", got, want)
		}
		if NeedsForce([]plan.StackView{v}) {
			t.Errorf("an instance that %s needs a force flag", want)
		}
	}
}
