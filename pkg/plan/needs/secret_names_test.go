package needs

import (
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func TestAPolicyAllowsBothFormsOfASecretsNameAndAPlanNeedsOne(t *testing.T) {
	const arn = "arn:aws:secretsmanager:eu-west-1:1:secret:"
	earlier := []string{arn + "my-shop-Key*", arn + "my-shop-Key*-??????"}
	twoPart := []string{arn + "myshopKey*", arn + "myshopKey*-??????"}

	for name, test := range map[string]struct {
		of           func(Stack) []plan.Need
		twoPartNames bool
		want         []string
	}{
		"the policy of an earlier stack": {WholeLife, false, slices.Concat(earlier, twoPart)},
		"the policy of a new stack":      {WholeLife, true, slices.Concat(earlier, twoPart)},
		"the plan of an earlier stack":   {Planned, false, earlier},
		"the plan of a new stack":        {Planned, true, twoPart},
	} {
		t.Run(name, func(t *testing.T) {
			secret := Resource{LogicalID: "Key", Type: "AWS::SecretsManager::Secret", Route: provider.RouteSDK, Action: diff.ActionCreate}
			s := Stack{Name: "my-shop", Account: "1", Region: "eu-west-1", TwoPartNames: test.twoPartNames, Resources: []Resource{secret}}

			var on []string
			for _, need := range test.of(s) {
				if slices.Contains(need.Actions, "secretsmanager:CreateSecret") {
					on = append(on, need.Resources...)
				}
			}

			if got := collections.SortUnique(on); !slices.Equal(got, test.want) {
				t.Errorf("CreateSecret is needed on %q, want %q", got, test.want)
			}
		})
	}
}
