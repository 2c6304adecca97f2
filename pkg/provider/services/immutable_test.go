package services

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/schema"
)

// An update that an SDK provider can't make goes to Cloud Control. Where Cloud Control lacks the type, the plan has to know that the
// change is a replacement: otherwise it shows an update, which fails in the middle of the deploy.
func TestThePlanReplacesWhatNoProviderCanUpdate(t *testing.T) {
	for _, c := range Coverage() {
		if c.Type == "AWS::CloudFormation::WaitCondition" {
			continue // the plan refuses every update of it, as CloudFormation does
		}
		described, _ := schema.Lookup(c.Type)
		for _, name := range c.Fixed {
			if !c.CloudControl && described.Replacement([]string{name}) != schema.ReplaceAlways {
				t.Errorf("the provider can't update %s of %s, and the plan does not replace the resource for it", name, c.Type)
			}
		}
	}
}
