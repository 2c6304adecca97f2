package run_test

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func recreate(via provider.Route, ids ...string) func(*request.Options) {
	return func(o *request.Options) {
		o.RecreateVia = map[string]provider.Route{}
		for _, id := range ids {
			o.RecreateVia[id] = via
		}
	}
}

func TestAResourceIsRecreatedByAnotherProvider(t *testing.T) {
	w := newWorld(t)
	template := resources(object{"A": topic(object{}), "B": queue(object{"KmsMasterKeyId": ref("A")}), "C": topic(object{})})
	w.deploy(template)
	before := w.record("App")
	equal(t, string(provider.RouteSDK), before.Resources["A"].ProvisionedBy, "it starts as %s")
	w.cloud.forget()
	w.succeeded(w.deploy(template, recreate(provider.RouteCloudControl, "A")), did(counts{Replaced: 1, Updated: 1, Unchanged: 1}))
	after := w.record("App")
	if a := after.Resources["A"]; a.ProvisionedBy != string(provider.RouteCloudControl) || a.PhysicalID == before.Resources["A"].PhysicalID {
		t.Errorf("it is %s %s now", a.ProvisionedBy, a.PhysicalID)
	}
	equal(t, after.Resources["A"].PhysicalID, after.Resources["B"].Properties["KmsMasterKeyId"], "its dependent has %v")
	w.cloud.forget()
	w.succeeded(w.deploy(template), did(counts{Unchanged: 3}), calls())
}

func TestAnImpossibleRecreationIsRefused(t *testing.T) {
	template := resources(object{
		"A": topic(object{}), "New": topic(object{}), "C": object{"Type": "Custom::Thing", "Properties": object{"ServiceToken": "arn:aws:lambda:eu-west-1:1:function:f"}},
	})
	for why, options := range map[string]func(*request.Options){
		"already":     recreate(provider.RouteSDK, "A"),
		"its handler": recreate(provider.RouteCloudControl, "C"),
	} {
		w := newWorld(t)
		w.deploy(template)
		w.cloud.forget()
		w.failed(w.deploy(template, options), says(why), calls())
	}
}

func TestAResourceThatNoStackHasIsNotRecreated(t *testing.T) {
	w := newWorld(t)
	a := chain()
	w.succeeded(w.finish(w.submitApp(a)))
	w.cloud.forget()
	a.options = request.Options{RecreateVia: map[string]provider.Route{"A": provider.RouteCloudControl, "Nobody": provider.RouteCloudControl}}
	w.failed(w.finish(w.submitApp(a)), because("Nobody", ""), calls())
}
