package rehearsal

import (
	"fmt"
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/plan"
)

func TestAPolicyNamesItsStackOnlyIfItWouldBeTooLarge(t *testing.T) {
	const queues = "arn:aws:sqs:eu-west-1:111122223333:"
	for n, want := range map[int][]string{1: {queues + "web-Q0x*"}, 500: {queues + "web-*"}} {
		outline := &plan.Outline{}
		for i := range n {
			name := fmt.Sprintf("%sweb-Q%dx", queues, i)
			outline.Needs = append(outline.Needs, plan.Need{Actions: []string{"sqs:CreateQueue", "sqs:DeleteQueue"}, Resources: []string{name + "*", name + "-abc"}})
		}
		got, warnings := Policy([]plan.StackView{{Stack: "web", Outline: outline}})
		if len(got.Statement) != 1 || !slices.Equal(got.Statement[0].Resource, want) || (len(warnings) > 0) != (n > 1) {
			t.Errorf("%d queues: got %+v with %d warnings, want one statement for %v", n, got, len(warnings), want)
		}
	}
}
