package run_test

import (
	"context"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func TestAProviderGetsTheOperationItsRepetitionAndTheWaitMode(t *testing.T) {
	w := newWorld(t)
	var created []provider.Request
	w.cloud.around = func(_ context.Context, _ string, req provider.Request, do try) (provider.Progress, error) {
		created = append(created, req)
		return do()
	}
	w.cloud.script("create A", script{fails: failsUntil(2, provider.KindThrottled)})
	template := object{"Resources": object{"A": object{"Type": "AWS::SQS::Queue"}}}
	w.succeeded(w.deploy(template, func(o *request.Options) { o.Wait = provider.WaitFull }), calls("create A", "create A"))
	first, second := created[0], created[1]
	if first.Operation == "" || first.Operation != second.Operation || first.Token == second.Token {
		t.Errorf("the operations are %q and %q, the tokens %q and %q", first.Operation, second.Operation, first.Token, second.Token)
	}
	if first.Repeat || !second.Repeat {
		t.Errorf("a repetition: %t, then %t", first.Repeat, second.Repeat)
	}
	equal(t, provider.WaitFull, first.Wait, "the wait mode is %q")
}

func TestAnUnsupportedPropertyIsRefusedBeforeAnyChange(t *testing.T) {
	w := newWorld(t)
	w.cloud.lacks = "DelaySeconds"
	w.failed(w.deploy(resources(object{"A": queue(nil), "B": queue(object{"DelaySeconds": 5})})), calls())
}
