package planrisk

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/constructnames"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
)

func TestEveryBroadeningResourceHasAGain(t *testing.T) {
	lost := diff.AccessChange{LogicalID: "Exact", Who: []string{"${Role}"}, Actions: []string{"s3:ListBucket"}}
	gained := diff.AccessChange{LogicalID: "Exact", Gains: true, Who: []string{"${Role}"}, Actions: []string{"s3:PutObject"}}
	got := Access(plan.StackView{
		Access: []diff.AccessChange{lost, gained},
		Broadened: []diff.Broadening{
			{LogicalID: "Exact", Allows: "s3:GetObject, s3:PutObject"},
			{LogicalID: "Whole", Allows: "sqs:*", On: "(known after deploy: export:Queue)"},
		},
	}, constructnames.OfPlans())
	whole := diff.AccessChange{LogicalID: "Whole", Gains: true, Who: []string{"${Whole}"}, Actions: []string{"sqs:*"}, On: []string{"${export Queue}"}}
	if d := cmp.Diff([]diff.AccessChange{gained, whole, lost}, got, cmpopts.EquateEmpty()); d != "" {
		t.Errorf("(-want +got):\n%s", d)
	}
}
