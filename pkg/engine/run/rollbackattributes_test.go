package run_test

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// numberWrites gives an attribute of the resource Source a new value in each write.
func numberWrites(w *world, attribute, format string) {
	var writes atomic.Int32
	w.cloud.around = func(_ context.Context, _ string, req provider.Request, do try) (provider.Progress, error) {
		progress, err := do()
		if req.LogicalID == "Source" && req.Properties != nil {
			progress.Attributes = object{attribute: fmt.Sprintf(format, writes.Add(1))}
		}
		return progress, err
	}
}

// rollBack deploys a template that fails, and returns the run that has rolled it back.
func rollBack(w *world, template object, later bool) runlog.Header {
	if !later {
		h := w.deploy(template)
		w.failed(h)
		return h
	}
	w.failed(w.deploy(template, noRollback))
	h := w.rollback()
	w.succeeded(h)
	return h
}

func outdated(h runlog.Header) (summaries []string) {
	for _, d := range h.Diagnostics {
		if d.Code == "attribute_outdated" {
			summaries = append(summaries, d.Summary)
		}
	}
	slices.Sort(summaries)
	return summaries
}

func TestARollbackFollowsAnAttributeThatDoesNotReturn(t *testing.T) {
	stream := att("Source", "StreamArn")
	app := func(view string, more object) object {
		return with(resources(with(object{
			"Source": typed("DynamoDB::Table", object{
				"KeySchema": []any{object{"AttributeName": "id", "KeyType": "HASH"}}, "StreamSpecification": object{"StreamViewType": view},
			}),
			"Updated":  topic(object{"DisplayName": object{"Fn::Join": []any{"", []any{"of ", stream}}}}),
			"Replaced": typed("Lambda::EventSourceMapping", object{"FunctionName": "f", "EventSourceArn": stream}),
		}, more)), object{"Outputs": object{"Stream": object{"Value": stream}}})
	}
	for _, later := range []bool{false, true} {
		w := newWorld(t, "later: ", later)
		numberWrites(w, "StreamArn", "table/stream/%d")
		w.succeeded(w.deploy(app("NEW_IMAGE", nil)))
		h := rollBack(w, app("KEYS_ONLY", object{"Bad": with(topic(nil), object{"DependsOn": []any{"Updated", "Replaced"}})}), later)
		same[any](w, "the value of the reader", "of table/stream/3", w.record("App").Resources["Updated"].Properties["DisplayName"])
		same(w, "the warnings", []string{
			"Replaced still has the former value of Source.StreamArn", "the output Stream still has the former value of Source.StreamArn",
		}, outdated(h))

		w.succeeded(w.deploy(app("NEW_IMAGE", nil)))
		same[any](w, "the value after the next deploy", "table/stream/3", w.record("App").Resources["Replaced"].Properties["EventSourceArn"])
	}
}

// The deploy fails before it reaches the reader, so the rollback has nothing of it to revert.
func TestARollbackUpdatesAReaderThatTheDeployHasNotReached(t *testing.T) {
	app := func(view string, more, reader object) object {
		return resources(with(object{
			"Source": typed("DynamoDB::Table", object{
				"KeySchema": []any{object{"AttributeName": "id", "KeyType": "HASH"}}, "StreamSpecification": object{"StreamViewType": view},
			}),
			"Reader": with(topic(object{"DisplayName": att("Source", "StreamArn")}), reader),
		}, more))
	}
	for _, later := range []bool{false, true} {
		w := newWorld(t, "later: ", later)
		numberWrites(w, "StreamArn", "table/stream/%d")
		w.succeeded(w.deploy(app("NEW_IMAGE", nil, nil)))
		h := rollBack(w, app("KEYS_ONLY", object{"Bad": failingAfter("Source")}, object{"DependsOn": "Bad"}), later)
		same(w, "the warnings", nil, outdated(h))
		same(w, "the updates of the reader", 1, len(w.cloud.steps("update Reader")))
		same(w, "the unchanged resources of the next deploy", 2, w.deploy(app("NEW_IMAGE", nil, nil)).Counts.Unchanged)
	}
}

func TestTheReadersOfALaunchTemplateKeepTheirVersionInARollback(t *testing.T) {
	app := func(size string, more object) object {
		return resources(with(object{
			"Source": typed("EC2::LaunchTemplate", object{"LaunchTemplateData": object{"InstanceType": size}}),
			"Reader": topic(object{"DisplayName": att("Source", "LatestVersionNumber")}),
		}, more))
	}
	for _, later := range []bool{false, true} {
		w := newWorld(t, "later: ", later)
		numberWrites(w, "LatestVersionNumber", "%d")
		w.succeeded(w.deploy(app("t3.micro", nil)))
		h := rollBack(w, app("t3.small", object{"Bad": failingAfter("Reader")}), later)
		same(w, "the warnings", nil, outdated(h))
		same(w, "the unchanged resources of the next deploy", 2, w.deploy(app("t3.micro", nil)).Counts.Unchanged)
	}
}

// respondsOnlyToCreate makes the handler return data only for a Create, like an AwsCustomResource that has only onCreate.
func respondsOnlyToCreate(w *world, noEcho bool, data, onUpdate object) {
	w.cloud.around = func(_ context.Context, verb string, req provider.Request, do try) (provider.Progress, error) {
		p, err := do()
		switch {
		case !provider.IsCustom(req.Type):
		case verb == "create":
			p.NoEcho = noEcho
			p.Attributes = data
		default:
			p.Attributes = with(object{}, onUpdate)
		}
		return p, err
	}
}

func lookedUp(version string) object {
	return resources(object{"C": handled(firstHandler, version), "A": showing(att("C", "Address"))})
}

func TestARollbackKeepsTheAttributesThatAHandlerDoesNotReturnAgain(t *testing.T) {
	for _, later := range []bool{false, true} {
		w := newWorld(t, "later: ", later)
		respondsOnlyToCreate(w, false, object{"Address": "a.example", "Serial": "1"}, object{"Serial": "2"})
		w.succeeded(w.deploy(lookedUp("1")))
		rollBack(w, lookedUp("2"), later)
		same(w, "the attributes", object{"Address": "a.example", "Serial": "2"}, w.record("App").Resources["C"].Attributes)
		w.cloud.forget()
		w.succeeded(w.deploy(lookedUp("1")), calls())
	}
}

func TestARollbackKeepsASecretAttributeSecret(t *testing.T) {
	for _, later := range []bool{false, true} {
		w := secretWorld(t)
		respondsOnlyToCreate(w, true, object{"Address": firstPassword}, nil)
		w.succeeded(w.deploy(lookedUp("1")))
		rollBack(w, lookedUp("2"), later)
		concealed(w)
		w.cloud.forget()
		next := lookedUp("1")
		next["Resources"].(object)["B"] = showing(att("C", "Address"))
		w.succeeded(w.deploy(next), calls("create B"))
		w.has("B", "DisplayName", firstPassword)
		concealed(w)
	}
}

func TestTheErrorForALostAttributeNamesTheWayOut(t *testing.T) {
	w := newWorld(t)
	respondsOnlyToCreate(w, false, object{"Address": "a.example"}, nil)
	w.succeeded(w.deploy(lookedUp("1")))
	w.editUnderSidecar(func(rec *state.Record) { rec.Resources["C"].Attributes = object{} }) // as a rollback of release 0.7.0 leaves it
	w.failed(w.deploy(lookedUp("1")), says("response of its handler lacked"), advises("--recreate C --force-stateful-recreation", "a Delete"))
	w.cloud.forget()
	w.succeeded(w.deploy(lookedUp("1"), func(o *request.Options) { o.Recreate = []string{"C"} }), calls("delete C", "create C"))
}
