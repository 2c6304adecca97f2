package run_test

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// copiedBack deploys three versions of a template, with values for the first only, and then puts the first state back by hand.
func copiedBack(w *world, template func(version string) object, values map[string]string) {
	key := w.states.StateKey("App", region)
	w.succeeded(w.deployWith(template("1"), values))
	first := w.objects.Bodies(key)[key]
	w.succeeded(w.deployWith(template("2"), nil))
	w.succeeded(w.deployWith(template("3"), nil))
	if _, err := w.objects.Put(w.Context(), key, []byte(first), objectstore.Condition{}); err != nil {
		w.Fatal(err)
	}
}

func mentions(h runlog.Header, text string) bool {
	return strings.Contains(string(encoded(h.Diagnostics)), text)
}

func TestAStateThatWasCopiedBackKeepsItsParameters(t *testing.T) {
	w := newWorld(t)
	template := func(version string) object {
		return object{
			"Parameters": object{"Size": object{"Type": "String", "Default": "small"}},
			"Resources":  object{"A": topic(object{"DisplayName": object{"Ref": "Size"}}), "B": topic(object{"DisplayName": version})},
		}
	}
	copiedBack(w, template, map[string]string{"Size": "large"})
	// The first deploy changes nothing, and still has to bind the sidecar to the state.
	for _, warns := range []bool{true, false} {
		h := w.succeeded(w.deployWith(template("1"), nil), did(counts{Unchanged: 2}))
		if mentions(h, "last given: Size") != warns || w.sidecar().Next.Parameters["Size"] != "large" {
			t.Errorf("the diagnostics are %+v, and the sidecar has %+v", h.Diagnostics, w.sidecar().Next)
		}
	}
}

func TestAStateThatWasCopiedBackDoesNotResetANoEchoParameter(t *testing.T) {
	w := secretWorld(t)
	template := func(version string) object {
		t := hidden(object{"DisplayName": withPassword()}, object{"DisplayName": version})
		t["Parameters"].(object)["Password"].(object)["Default"] = "default"
		return t
	}
	copiedBack(w, template, password(firstPassword))
	if h := w.failed(w.deployWith(template("3"), nil)); !mentions(h, "parameter Password is needed") {
		t.Errorf("the diagnostics are %+v", h.Diagnostics)
	}
	w.has("A", "DisplayName", "is "+firstPassword)
	w.succeeded(w.deployWith(template("3"), password(secondPassword)))
	w.has("A", "DisplayName", "is "+secondPassword)
}
