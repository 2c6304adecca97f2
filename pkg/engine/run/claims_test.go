package run_test

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/aws/smithy-go"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func exporterOfX(text string) object {
	outputs := object{"Out": object{"Value": ref("Source"), "Export": object{"Name": "X"}}}
	return with(one("Source", topic(object{"DisplayName": text})), object{"Outputs": outputs})
}

func importerOfX(more object) object {
	return resources(with(object{"User": topic(object{"DisplayName": importOf("X")})}, more))
}

// pausedAt starts a run, and stops it before an operation.
func (w *world) pausedAt(op string, o order) *machine {
	m := w.submit(o)
	m.until(m.atItem(op))
	return m
}

func TestTwoRunsCantGetOneExport(t *testing.T) {
	w := newWorld(t)
	first := w.pausedAt("Source", order{template: exporterOfX("one")})
	w.failed(w.finishOnly(w.submit(order{stack: "Other", template: exporterOfX("two")})), says("has claimed the export X"), lives(0))
	w.succeeded(w.finish(first))
	w.failed(w.finish(w.submit(order{stack: "Other", template: exporterOfX("two")})), says("already exported"), lives(1))
}

func TestAnExportCantBeImportedWhileItsStackIsDestroyed(t *testing.T) {
	w := newWorld(t)
	w.succeeded(w.deploy(exporterOfX("one")))
	destroy := w.pausedAt("Source", order{command: runlog.CommandDestroy})
	w.failed(w.finishOnly(w.submit(order{stack: "Web", template: importerOfX(nil)})), says("has claimed the export X"))
	w.succeeded(w.finish(destroy), lives(0))
}

func TestAPartlyDestroyedStackExportsNothing(t *testing.T) {
	w := newWorld(t)
	template := exporterOfX("one")
	template["Resources"].(object)["Stuck"] = topic(object{})
	w.succeeded(w.deploy(template))
	w.cloud.script("delete Stuck", script{fails: failsUntil(99, provider.KindInvalid)})
	w.partial(w.destroy(), recorded("Stuck"))
	w.failed(w.finish(w.submit(order{stack: "Web", template: importerOfX(nil)})), says("no stack exports X"))
}

func TestTwoRunsCanImportOneExportAtOnce(t *testing.T) {
	w := newWorld(t)
	w.succeeded(w.deploy(exporterOfX("one")))
	first := w.pausedAt("User", order{stack: "Web", template: importerOfX(nil)})
	w.failed(w.finishOnly(w.submit(order{command: runlog.CommandDestroy})), says("still imports X"))
	w.succeeded(w.finishOnly(w.submit(order{stack: "Other", template: importerOfX(nil)})))
	w.succeeded(w.finish(first), lives(3))
}

func TestAFailedDeployKeepsItsImportsUntilItIsRolledBack(t *testing.T) {
	failing := importerOfX(object{"Bad": with(topic(object{}), object{"DependsOn": "User"})})
	for _, byHand := range []bool{false, true} {
		w := newWorld(t, "by hand: ", byHand)
		w.succeeded(w.deploy(exporterOfX("one")))
		w.succeeded(w.finish(w.submit(order{stack: "Web", template: one("User", topic(object{}))})))
		w.failed(w.finish(w.submit(order{stack: "Web", template: failing, options: request.Options{NoRollback: byHand}})))
		if byHand {
			w.failed(w.destroy(), says("still imports X"))
			w.succeeded(w.finish(w.submit(order{stack: "Web", command: runlog.CommandRollback})))
		}
		w.succeeded(w.destroy())
	}
}

func TestADeployThatChangesNoClaimDoesNotReadTheClaims(t *testing.T) {
	w := newWorld(t)
	usesClaims := func(o order) bool {
		*w.faults = faults{}
		w.succeeded(w.finish(w.submit(o)))
		return slices.ContainsFunc(w.faults.names, func(call string) bool { return strings.Contains(call, "slipway/claims/") })
	}
	same(w, "which deploys use the claims", []bool{true, true, false, false}, []bool{
		usesClaims(order{template: exporterOfX("one")}),
		usesClaims(order{stack: "Web", template: importerOfX(nil)}),
		usesClaims(order{template: exporterOfX("two")}),
		usesClaims(order{stack: "Web", template: importerOfX(object{"More": topic(object{})})}),
	})
}

// withoutClaims is a state bucket under a policy that lacks the keys of the claims.
type withoutClaims struct{ objectstore.Store }

func (s withoutClaims) Get(ctx context.Context, key string) (objectstore.Object, error) {
	if strings.HasPrefix(key, "slipway/claims/") {
		return objectstore.Object{}, &smithy.GenericAPIError{Code: "AccessDenied"}
	}
	return s.Store.Get(ctx, key)
}

func TestADeployIsRefusedIfItsRoleMayNotClaim(t *testing.T) {
	w := newWorld(t)
	w.engine.Objects = withoutClaims{w.engine.Objects}
	w.failed(w.deploy(exporterOfX("one")), says("can't claim its exports"))
}
