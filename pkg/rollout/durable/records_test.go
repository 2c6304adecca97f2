package durable

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/rollout/versions"
	"github.com/slipway-cdk/slipway/pkg/state"
)

func TestOnlyTheVersionsThatNothingNeedsAreForgotten(t *testing.T) {
	runInVirtualTime(t, func(w *world) {
		ctx := t.Context()
		store := versions.StoreOf(w.engine.Runs)
		keep := func(id string) {
			w.must(store.PutParameters(ctx, id, spec.Secrets{Parameters: map[string]map[string]map[string]string{"e": nil}}))
		}
		w.engine.Runs.States = &state.Store{Objects: w.engine.Runs.Objects, Account: contested.Account}
		_, err := w.engine.Runs.States.Save(ctx, &state.Record{StackName: contested.Name, Region: contested.Region, Resources: map[string]*state.Resource{}}, "")
		w.must(err)
		for _, id := range []string{"destroyed", "ended-lately", "remembered", "retried", "unneeded"} {
			keep(id)
		}
		time.Sleep(retryTime + time.Hour)
		keep("new")
		for id, name := range map[string]string{"remembered": contested.Name, "destroyed": "Gone"} {
			stack := addrs.StackRef{Account: contested.Account, Region: contested.Region, Name: name}
			w.must(w.engine.updateRecords(ctx, []addrs.StackRef{stack}, func(r *versions.Record) { r.Versions = []versions.Version{{ID: id}} }))
		}
		_, late := write(ctx, w.engine, stopKey("ended-lately"), &spec.Failure{}, "")
		_, order := write(ctx, w.engine, orderKey("retry"), &spec.Order{Start: spec.Start{Version: "retried"}}, "")
		_, open := write(ctx, w.engine, openKey("retry"), &runner{}, "")
		w.must(errors.Join(late, order, open, w.engine.forgetVersions(ctx)))
		if left, err := store.StoredBefore(ctx, time.Now().Add(time.Second)); err != nil || fmt.Sprint(left) != "[ended-lately new remembered retried]" {
			t.Errorf("left are %v, %v", left, err)
		}
	})
}
