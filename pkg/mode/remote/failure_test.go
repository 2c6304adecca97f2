package remote_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// quotingProvider refuses every create with a message that quotes a value.
type quotingProvider struct{ provider.Provider }

func (quotingProvider) Create(_ context.Context, req provider.Request) (provider.Progress, error) {
	return provider.Progress{}, &provider.Error{Kind: provider.KindUnsupported, Message: fmt.Sprint("cannot use ", req.Properties["Value"])}
}

func TestOnlyTheRequesterSeesTheValueInAnError(t *testing.T) {
	w := newWorld(t)
	w.policy(policyOf(`{"principals": ["*"], "stacks": ["*"], "accounts": ["222222222222"]}`))
	w.plane.Engine.Providers = &provider.Registry{Fallback: quotingProvider{}}
	w.submitAs(prodTeam, run.Submission{Command: runlog.CommandDeploy}, "db", valueTemplate(`"`+prodValue+`"`, false), runlog.ResultFailed)
	id, err := w.plane.Log().Head(w.ctx, addrs.StackRef{Account: prodTeam.account, Region: "us-east-1", Name: "db"})
	if err != nil {
		t.Fatal(err)
	}
	for _, who := range []team{prodTeam, devTeam} {
		h, headerErr := w.as(who.caller).Log().Header(w.ctx, id)
		events, err := w.as(who.caller).Log().Events(w.ctx, id, "")
		if seen := string(toJSON(w, []any{h, events})); errors.Join(headerErr, err) != nil || strings.Contains(seen, prodValue) != (who == prodTeam) {
			t.Errorf("%s sees %s (%v, %v)", who.caller, seen, headerErr, err)
		}
	}
}
