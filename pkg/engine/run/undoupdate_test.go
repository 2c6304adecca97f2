package run_test

import (
	"context"
	"fmt"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func TestAnUpdateWithoutEffectIsNotRolledBack(t *testing.T) {
	w := newWorld(t)
	w.succeeded(w.deploy(resources(object{"A": queue(nil)})))
	updates := 0
	w.cloud.around = func(_ context.Context, _ string, req provider.Request, do try) (provider.Progress, error) {
		if req.PhysicalID == "" || req.Properties == nil {
			return do()
		}
		updates++
		return provider.Progress{}, &provider.Error{Kind: provider.KindInvalid, Code: "InvalidProperties", NoEffect: true}
	}
	w.failed(w.deploy(resources(object{"A": queue(object{"DelaySeconds": 5})})))
	equal(t, 1, updates, "the number of updates is %d")
}

func TestARollbackIsGivenTheValueFromBeforeTheUpdate(t *testing.T) {
	w := newWorld(t)
	var former map[string]any
	w.cloud.around = func(_ context.Context, _ string, req provider.Request, do try) (provider.Progress, error) {
		if req.Undoing && req.LogicalID == "A" {
			former = req.Former
		}
		progress, err := do()
		progress.Observed = object{"QueueName": "a"}
		return progress, err
	}
	w.succeeded(w.deploy(resources(object{"A": queue(nil)})))
	for id, live := range w.cloud.live {
		live.Properties = object{"MessageRetentionPeriod": 1209600}
		w.cloud.live[id] = live
	}
	w.failed(w.deploy(resources(object{
		"A": queue(object{"MessageRetentionPeriod": 60}), "Bad": object{"Type": "AWS::SQS::Queue", "DependsOn": "A"},
	})))
	equal(t, "map[MessageRetentionPeriod:1209600]", fmt.Sprint(former), "the former values are %s")
}

func TestEveryRollbackRestoresAValueThatTheFailedDeployFirstDeclared(t *testing.T) {
	for _, nested := range []bool{false, true} {
		for _, byCommand := range []bool{false, true} {
			t.Run(fmt.Sprintf("nested=%t,command=%t", nested, byCommand), func(t *testing.T) {
				w := newWorld(t)
				var restored any
				w.cloud.around = func(_ context.Context, _ string, req provider.Request, do try) (provider.Progress, error) {
					if req.Undoing && req.LogicalID == "A" {
						restored = req.Properties["MessageRetentionPeriod"]
					}
					progress, err := do()
					progress.Observed = object{"QueueName": "a"}
					return progress, err
				}
				w.succeeded(w.deployAll(w.placed(nested, nil, object{"A": queue(nil)})))

				for id, live := range w.cloud.live {
					live.Properties = object{"MessageRetentionPeriod": 1209600}
					w.cloud.live[id] = live
				}

				failing := object{"A": queue(object{"MessageRetentionPeriod": 60}), "Bad": object{"Type": "AWS::SQS::Queue", "DependsOn": "A"}}
				w.failed(w.finish(w.submitWith(request.Options{NoRollback: byCommand}, w.placed(nested, nil, failing))))
				if byCommand {
					w.rollBackApp()
				}

				equal(t, "1209600", fmt.Sprint(restored), "the rollback has sent the period %s")
			})
		}
	}
}
