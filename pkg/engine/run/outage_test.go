package run_test

import (
	"context"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// failingCreates is a cloud in which every create ends with one error.
type failingCreates struct {
	*cloud
	err *provider.Error
}

func (c failingCreates) For(string, provider.Route, []string) (provider.Provider, provider.Route, error) {
	return c, provider.RouteSDK, nil
}

func (c failingCreates) Create(context.Context, provider.Request) (provider.Progress, error) {
	return provider.Progress{}, c.err
}

func TestARecoveryNamesEachCreateWhoseOutcomeStaysUnknown(t *testing.T) {
	custom := object{"Type": "Custom::Seed", "Properties": object{"ServiceToken": "arn:aws:sns:us-east-1:123456789012:handler"}}
	for name, c := range map[string]struct {
		resource object
		err      *provider.Error
		want     []string
	}{
		"a service never responds": {showing("a"), &provider.Error{Kind: provider.KindUnavailable, Undecided: true}, []string{"Seed"}},
		"a handler never responds": {custom, &provider.Error{Kind: provider.KindTimeout, Code: "NoResponse"}, []string{"Seed"}},
		"a service rejects it":     {showing("a"), &provider.Error{Kind: provider.KindInvalid}, nil},
		"it has not become stable": {showing("a"), &provider.Error{Kind: provider.KindTimeout, Code: "NotStabilized"}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.engine.Providers = failingCreates{w.cloud, &provider.Error{Kind: provider.KindInvalid}} // The response dies with the process.
			m := w.submitDeploy(one("Seed", c.resource))
			m.until(m.atItem("Seed"))
			m.diesIn("Seed", runlog.OpFailed)
			m.stop()

			w.engine.Providers = failingCreates{w.cloud, c.err}
			w.settle(w.engine, m.runID)

			var named []string
			for _, d := range w.header(m.runID).Diagnostics {
				if d.Code == codes.OutcomeUnknown {
					named = append(named, d.LogicalID)
				}
			}
			same(w, "the creates with an unknown outcome", c.want, named)
		})
	}
}
