package durable

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/feature/rollouts/spec"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/versions"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

func TestOnlyTheVersionsThatNothingNeedsAreForgotten(t *testing.T) {
	play(t, func(w *world) {
		ctx, store := t.Context(), w.engine.kept()
		keep := func(id string) {
			w.must(store.PutParameters(ctx, id, spec.Secrets{Parameters: map[string]map[string]map[string]string{"e": nil}}))
		}
		for _, id := range []string{"ended-lately", "remembered", "retried", "unneeded"} {
			keep(id)
		}
		time.Sleep(retryTime + time.Hour)
		keep("new")
		w.must(w.engine.updateRecord(ctx, runlog.StackRef{Name: "web"}, func(r *versions.Record) error {
			r.Push(versions.Version{ID: "remembered"})
			return nil
		}))
		_, late := write(ctx, w.engine, stopKey("ended-lately"), &spec.Failure{}, "")
		_, order := write(ctx, w.engine, orderKey("retry"), &spec.Order{Start: &spec.Start{Version: "retried"}}, "")
		_, open := write(ctx, w.engine, openKey("retry"), &runner{}, "")
		w.must(errors.Join(late, order, open, w.engine.forgetVersions(ctx)))
		if left, err := store.StoredBefore(ctx, time.Now().Add(time.Second)); err != nil || fmt.Sprint(left) != "[ended-lately new remembered retried]" {
			t.Errorf("left are %v, %v", left, err)
		}
	})
}
