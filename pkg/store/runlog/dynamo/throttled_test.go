package dynamo

import (
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
)

func TestATransactionThatStaysThrottledIsReportedAsThrottled(t *testing.T) {
	clk := clocktest.NewFake(time.Time{})
	clk.AutoAdvance = true
	for reasons, want := range map[[2]string]bool{
		{"None", reasonThrottled}: true, {reasonCapacity, reasonConflict}: true, {"None", reasonConflict}: false, {reasonCondition, reasonThrottled}: false,
	} {
		err := (&Store{Clock: clk}).retry(t.Context(), func() error {
			return &types.TransactionCanceledException{CancellationReasons: []types.CancellationReason{{Code: &reasons[0]}, {Code: &reasons[1]}}}
		})
		if awscall.Throttled(err) != want {
			t.Errorf("%v: the error is %v", reasons, err)
		}
	}
}
