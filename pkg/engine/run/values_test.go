package run_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/aws/connections"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// valueSource has secrets and plain SSM parameters.
type valueSource struct {
	secrets
	parameters map[string]string
}

func (s *valueSource) Parameter(_ context.Context, _ secret.Where, name, _ string) (secret.Parameter, error) {
	if value, ok := s.parameters[name]; ok {
		return secret.Parameter{Value: value}, nil
	}
	return secret.Parameter{}, secret.ErrNotFound
}

const nameReference = "{{resolve:ssm:/name}}"

// valuesWorld has the secret of dbReference, and the parameter of nameReference.
func valuesWorld(t *testing.T) (*world, *valueSource) {
	w := secretWorld(t)
	source := &valueSource{secrets: secrets{values: map[string]string{"db": firstPassword}}, parameters: map[string]string{"/name": "first"}}
	w.engine.Secrets = source
	return w, source
}

type acceptingClient struct{}

func (acceptingClient) Do(*http.Request) (*http.Response, error) {
	return &http.Response{StatusCode: http.StatusOK, Header: http.Header{}, Body: http.NoBody}, nil
}

// addressByName makes each call send a request that has the previous DisplayName. A delete by a placeholder finds nothing, and succeeds.
func addressByName(w *world) {
	send := func(ctx context.Context, req provider.Request) {
		form := url.Values{"Name": {fmt.Sprint(req.Previous["DisplayName"])}}
		r, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://127.0.0.1/", strings.NewReader(form.Encode()))
		if err == nil {
			_, err = connections.Shared(acceptingClient{}).Do(r)
		}
		if err != nil {
			w.Error(err)
		}
	}

	w.cloud.around = func(ctx context.Context, step string, req provider.Request, do try) (provider.Progress, error) {
		send(ctx, req)
		if step == "delete" && secret.HasReference(req.Previous) {
			return provider.Progress{Done: true}, nil
		}
		return do()
	}
	w.cloud.unread = func(ctx context.Context, req provider.Request) *provider.Error {
		send(ctx, req)
		return nil
	}
}

func named(name any) object { return one("A", topic(object{"DisplayName": name})) }

// lastCall returns the newest call of a kind, such as "delete A".
func lastCall(w *world, step string) call {
	w.Helper()
	all := w.cloud.steps(step)
	if len(all) == 0 {
		w.Fatalf("there is no call %q", step)
	}
	return all[len(all)-1]
}

func TestAProviderGetsABooleanAndTheStateKeepsItsSpelling(t *testing.T) {
	w := newWorld(t)
	at := func(on, delay string) object {
		return one("A", queue(object{"SqsManagedSseEnabled": on, "DelaySeconds": delay}))
	}
	w.succeeded(w.deploy(at("True", "5")))
	w.succeeded(w.deploy(at("False", " 6")))

	update := lastCall(w, "update A")
	same(w, "the previous properties", object{"SqsManagedSseEnabled": true, "DelaySeconds": json.Number("5")}, update.previous)
	same(w, "the desired properties", object{"SqsManagedSseEnabled": false, "DelaySeconds": json.Number("6")}, update.properties)
	same(w, "the state", object{"SqsManagedSseEnabled": "False", "DelaySeconds": " 6"}, w.record("App").Resources["A"].Properties)
}

func TestACreateKnowsNothingOfTheResourceThatItReplaces(t *testing.T) {
	w := newWorld(t)
	w.succeeded(w.deploy(one("A", topic(object{"TopicName": "first"}))))

	var created provider.Request
	w.cloud.around = func(_ context.Context, step string, req provider.Request, do try) (provider.Progress, error) {
		if step == "create" {
			created = req
		}
		return do()
	}
	w.succeeded(w.deploy(one("A", topic(object{"TopicName": "second"}))))

	same(w, "the name", any("second"), created.Properties["TopicName"])
	same(w, "the previous properties", nil, created.Previous)
	same(w, "the attributes", nil, created.Attributes)
}

func TestADeleteGetsTheValueThatWasSent(t *testing.T) {
	for name, c := range map[string]struct {
		reference string
		meanwhile func(*valueSource)
		want      string
	}{
		"a parameter that has changed": {nameReference, func(s *valueSource) { s.parameters["/name"] = "second" }, "first"},
		"a parameter that is gone":     {nameReference, func(s *valueSource) { clear(s.parameters) }, "first"},
		"an unchanged secret":          {dbReference, func(*valueSource) {}, firstPassword},
		"a rotated secret":             {dbReference, func(s *valueSource) { s.values["db"] = secondPassword }, dbReference},
		"a secret that is gone":        {dbReference, func(s *valueSource) { clear(s.values) }, dbReference},
		"a denied secret":              {dbReference, func(s *valueSource) { s.fails = secret.ErrDenied }, dbReference},
	} {
		t.Run(name, func(t *testing.T) {
			w, source := valuesWorld(t)
			w.succeeded(w.deploy(named(c.reference)))

			c.meanwhile(source)
			w.succeeded(w.destroy())

			same(w, "the name", any(c.want), lastCall(w, "delete A").previous["DisplayName"])
			concealed(w)
		})
	}
}

func TestAnUpdateRemovesTheValueThatWasSent(t *testing.T) {
	for reference, want := range map[string]string{nameReference: "first", dbReference: firstPassword} {
		w, source := valuesWorld(t)
		w.succeeded(w.deploy(named(reference)))

		source.parameters["/name"] = "second"
		w.succeeded(w.deploy(named("literal")))

		same(w, "the previous name", any(want), lastCall(w, "update A").previous["DisplayName"])
		concealed(w)
	}
}

func TestADeleteThatIsAddressedByAPlaceholderFails(t *testing.T) {
	w, source := valuesWorld(t)
	w.succeeded(w.deploy(named(dbReference)))
	addressByName(w)

	source.values["db"] = secondPassword
	h := w.destroy()

	op := w.op(h.RunID, "A")
	if op.Error == nil {
		t.Fatalf("the delete has not failed: %s", w.story(h.RunID))
	}
	same(w, "the code", "AddressUnknown", op.Error.Code)
	same(w, "the attempts", 1, op.Attempt)
	if w.record("App").Resources["A"] == nil {
		t.Error("the state has lost the resource")
	}
}

func TestADeployIsPartialIfItRemovesSomethingByAPlaceholder(t *testing.T) {
	w, source := valuesWorld(t)
	w.succeeded(w.deploy(named(dbReference)))
	addressByName(w)

	source.fails = secret.ErrDenied
	h := w.deploy(named("literal"))

	same(w, "the result", runlog.ResultPartial, h.Result)
	if !mentions(h, "Remove by hand") {
		t.Errorf("the deploy gives no advice: %s", w.story(h.RunID))
	}
}

func TestARollbackDeletesANewResourceByItsNoEchoValue(t *testing.T) {
	w := secretWorld(t)
	template := hidden(object{"DisplayName": ref("Password")}, nil)
	template["Resources"].(object)["Bad"] = queue(object{"KmsMasterKeyId": ref("A")})

	w.failed(w.deployWith(template, password(firstPassword)))

	same(w, "the name", any(firstPassword), lastCall(w, "delete A").previous["DisplayName"])
	concealed(w)
}

func TestAReplacedResourceIsDeletedByItsUnchangedNoEchoValueIfNoneIsSealed(t *testing.T) {
	for next, want := range map[string]string{firstPassword: firstPassword, secondPassword: secret.Mask} {
		w := secretWorld(t)
		at := func(name string) object {
			return hidden(object{"DisplayName": ref("Password"), "TopicName": name}, nil)
		}
		w.succeeded(w.deployWith(at("first"), password(firstPassword)))
		w.dropSealedValues()

		w.succeeded(w.deployWith(at("second"), password(next)))

		same(w, "the name", any(want), lastCall(w, "delete A").previous["DisplayName"])
		concealed(w)
	}
}

func TestAReferenceInsideANoEchoValueIsResolvedAndSentOnlyIfItHasChanged(t *testing.T) {
	w, source := valuesWorld(t)
	at := func(version string) object {
		return hidden(object{"DisplayName": withPassword(), "SignatureVersion": version}, nil)
	}
	w.succeeded(w.deployWith(at("1"), password(dbReference)))
	w.has("A", "DisplayName", "is "+firstPassword)
	same(w, "the state", any(secret.Mask), w.record("App").Resources["A"].Properties["DisplayName"])

	w.succeeded(w.deployWith(at("2"), password(dbReference)))
	same(w, "the unchanged previous name", any("is "+firstPassword), lastCall(w, "update A").previous["DisplayName"])

	source.values["db"] = secondPassword
	w.succeeded(w.deployWith(at("1"), password(dbReference)))
	if previous := lastCall(w, "update A").previous["DisplayName"]; previous == "is "+secondPassword {
		t.Error("the rotated secret counts as sent")
	}
	concealed(w)
}

func TestTheErrorOfAReferenceInsideANoEchoValueDoesNotQuoteIt(t *testing.T) {
	for _, reference := range []string{"{{resolve:secretsmanager:" + secondPassword + "}}", "{{resolve:" + secondPassword + "}}"} {
		w, _ := valuesWorld(t)
		w.failed(w.deployWith(hidden(object{"DisplayName": ref("Password")}, nil), password(reference)), because("", "DynamicReference"))
		concealed(w)
	}
}

func TestAnOperationReadsASecretThatAnEarlierOneHasWritten(t *testing.T) {
	w, source := valuesWorld(t)
	w.cloud.script("create Writer", script{before: func() { source.values["db"] = secondPassword }})

	w.succeeded(w.deploy(resources(object{
		"First":  topic(object{"DisplayName": dbReference}),
		"Writer": topic(object{"KmsMasterKeyId": ref("First")}),
		"Second": topic(object{"DisplayName": dbReference, "KmsMasterKeyId": ref("Writer")}),
	})))

	same(w, "the first reader's value", any(firstPassword), lastCall(w, "create First").properties["DisplayName"])
	same(w, "the second reader's value", any(secondPassword), lastCall(w, "create Second").properties["DisplayName"])
}

func TestAnOperationKeepsItsSecretAcrossItsPolls(t *testing.T) {
	w, source := valuesWorld(t)
	w.cloud.script("create A", script{takes: time.Hour, before: func() { source.fails = secret.ErrNotFound }})

	h := w.deploy(referring("1"))

	w.succeeded(h)
	same(w, "the reads of the secret", 1, source.asked)
	same(w, "what the ended operation keeps", nil, w.op(h.RunID, "A").References)

	// The digest is that of the value which was sent.
	source.fails = nil
	w.succeeded(w.deploy(referring("2")))
	same(w, "the previous name", any(firstPassword), lastCall(w, "update A").previous["DisplayName"])
}

func TestARollbackRestoresASecretByItsVersion(t *testing.T) {
	template := func(fails bool) object {
		all := object{"S": object{"Type": "AWS::SecretsManager::Secret", "Properties": object{"SecretString": ref("Password")}}}
		if fails {
			all["Bad"] = queue(object{"KmsMasterKeyId": ref("S")})
		}
		return with(hidden(nil, nil), resources(all))
	}

	for _, automatic := range []bool{true, false} {
		w := secretWorld(t)
		w.succeeded(w.deployWith(template(false), password(firstPassword)))

		var undo provider.Request
		w.cloud.around = func(_ context.Context, step string, req provider.Request, do try) (provider.Progress, error) {
			if step == "update" && req.Undoing {
				undo = req
			}
			return do()
		}
		w.failed(w.deployWith(template(true), password(secondPassword), func(r *request.Request) { r.Options.NoRollback = !automatic }))
		if !automatic {
			w.succeeded(w.rollback())
		}

		same(w, "the desired properties", object{}, undo.Properties)
		same(w, "the previous properties", object{"SecretString": secret.Mask}, undo.Previous)
		same(w, "the restored revision", new(0), undo.Revision.Restored)

		if automatic {
			w.succeeded(w.deployWith(template(false), password(firstPassword)), did(counts{Unchanged: 1}))
		}
		w.succeeded(w.deployWith(template(false), password(secondPassword)), did(counts{Updated: 1}))
	}
}

func TestAReadThatIsAddressedByAPlaceholderProvesNothing(t *testing.T) {
	w, _ := valuesWorld(t)
	addressByName(w)
	reader := workingstate.LiveReader{Providers: w.cloud}
	gone := func(name string) *state.Resource {
		r := &state.Resource{ResourceType: "AWS::SNS::Topic", PhysicalID: "gone", Properties: object{"DisplayName": name}}
		r.SetResolved([]state.Resolved{{Path: []string{"DisplayName"}, Text: nameReference, Value: "first"}})
		return r
	}

	for name, want := range map[string]provider.Kind{
		nameReference: provider.KindNotFound, dbReference: provider.KindUnsupported, secret.Mask: provider.KindUnsupported,
	} {
		_, err := reader.Read(t.Context(), addrs.StackRef{}, gone(name), provider.Request{})
		same(w, "the result of a read by "+name, want, provider.KindOf(err))
	}
}

func TestARedactedEchoIsNotTakenForDriftThatARollbackCannotRestore(t *testing.T) {
	w := secretWorld(t)
	at := func(level string) object {
		variables := object{"LEVEL": level, "PASSWORD": ref("Password")}
		function := object{"Role": "arn:aws:iam::111122223333:role/r", "Code": object{"ImageUri": "image"}, "Environment": object{"Variables": variables}}
		return with(hidden(nil, nil), one("F", object{"Type": "AWS::Lambda::Function", "Properties": function}))
	}
	w.succeeded(w.deployWith(at("info"), password(firstPassword)))

	failing := at("debug")
	failing["Resources"].(object)["Bad"] = queue(object{"KmsMasterKeyId": ref("F")})
	w.failed(w.deployWith(failing, password(firstPassword)), silent("outside Slipway"))
}
