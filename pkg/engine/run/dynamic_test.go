package run_test

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/pkg/aws/macro"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// secrets are what dynamic references name: the secrets by id, and how often they were asked for.
type secrets struct {
	values map[string]string
	fails  error
	asked  int
}

func (s *secrets) Parameter(context.Context, secret.Where, string, string) (secret.Parameter, error) {
	return secret.Parameter{}, secret.ErrNotFound
}

func (s *secrets) SecretString(_ context.Context, _ secret.Where, id, _, _ string) (string, error) {
	s.asked++
	if s.fails != nil {
		return "", s.fails
	}
	if v, ok := s.values[id]; ok {
		return v, nil
	}
	return "", secret.ErrNotFound
}

const dbReference = "{{resolve:secretsmanager:db:SecretString}}"

func referring(version string) object {
	return one("A", topic(object{"DisplayName": dbReference, "SignatureVersion": version}))
}

func TestADynamicReferenceIsResolvedForTheProviderAlone(t *testing.T) {
	w := newWorld(t)
	source := &secrets{values: map[string]string{"db": firstPassword}}
	w.engine.Secrets = source
	w.succeeded(w.deploy(referring("1")))
	check := func() {
		t.Helper()
		r := w.record("App").Resources["A"]
		if got := w.cloud.live[r.PhysicalID].Properties["DisplayName"]; got != firstPassword || r.Properties["DisplayName"] != dbReference {
			t.Errorf("it has %v, and the record says %v", got, r.Properties["DisplayName"])
		}
		concealed(w)
	}
	check()
	w.succeeded(w.deploy(referring("1")), did(counts{Unchanged: 1}))
	// Nobody knows whether it is still the same secret, so an update sends it anew.
	w.cloud.forget()
	w.deploy(referring("2"))
	check()
	if calls := w.cloud.steps("update A"); len(calls) != 1 || calls[0].previous["DisplayName"] != dbReference || calls[0].properties["DisplayName"] != firstPassword {
		t.Errorf("got the calls %+v, want one update from the reference to the resolved password", calls)
	}
	// What a service quotes of it is masked.
	w.cloud.script("update A", script{fails: func(int) *provider.Error {
		return &provider.Error{Kind: provider.KindInvalid, Err: errors.New("bad value: " + firstPassword)}
	}})
	h := w.deploy(referring("1"))
	if h.Result != runlog.ResultFailed || h.Failure == nil || strings.Contains(h.Failure.Detail, firstPassword) || !strings.Contains(h.Failure.Detail, "bad value: ") {
		t.Errorf("got %s with %+v, want a failure that quotes the error without the password", h.Result, h.Failure)
	}
	check()
	// A deletion needs none of it.
	source.fails = secret.ErrDenied
	w.succeeded(w.destroy())
}

func TestADynamicReferenceThatCannotBeResolvedFailsItsResource(t *testing.T) {
	for cause, attempts := range map[error]int{secret.ErrDenied: 1, secret.ErrNotFound: 1, secret.ErrUnavailable: 11} {
		w := newWorld(t, cause)
		w.engine.Secrets = &secrets{fails: cause}
		h := w.failed(w.deploy(referring("1"), noRollback), because("", "DynamicReference"), calls())
		if op, err := w.log.Op(t.Context(), h.RunID, "A"); err != nil || op.Attempt != attempts {
			t.Errorf("%v: %d attempts, want %d, %v", cause, op.Attempt, attempts, err)
		}
	}
}

// cleaning records the tokens whose temporary data the engine has it remove.
type cleaning struct {
	cleaned map[string]string // logical id by token
}

func (c cleaning) Clean(_ context.Context, req provider.Request) error {
	c.cleaned[req.Token] = req.LogicalID
	return errors.New("what can't be removed is of no use to anybody")
}

func TestTheIdempotencyDataOfAProviderIsRemovedAfterTheResult(t *testing.T) {
	w := newWorld(t)
	c := cleaning{map[string]string{}}
	w.engine.CustomCleaner = c
	var logged strings.Builder
	w.engine.Logger = slog.New(slog.NewTextHandler(&logged, nil))
	kept := func(h runlog.Header, want ...string) {
		t.Helper()
		op := w.op(h.RunID, "A")
		expected := map[string]string{}
		for _, suffix := range want {
			expected[op.Token+suffix] = "A"
		}
		same(w, "removed", expected, c.cleaned)
		clear(c.cleaned)
	}
	w.cloud.script("create A", script{fails: fails(provider.KindInvalid), remnant: true})
	kept(w.deploy(one("A", handled(firstHandler, "1")), noRollback), "", "-remnant")
	w.cloud.script("create A", script{takes: 1})
	kept(w.deploy(one("A", handled(firstHandler, "1"))), "")
	kept(w.deploy(resources(object{"A": handled(firstHandler, "2"), "Other": topic(object{})})), "") // Other types have no such data.
	w.cloud.script("delete A", script{fails: fails(provider.KindInvalid)})
	kept(w.destroy(), "")
	if n := strings.Count(logged.String(), "could not be removed"); n != 5 {
		t.Errorf("%d lines of the log tell of it, want 5:\n%s", n, logged.String())
	}
}

// expander runs macros: it gives every template another topic.
type expander struct{ w *world }

func (e expander) Start(_ context.Context, req macro.Request, _ macro.Handle) (macro.Progress, error) {
	if req.Parameters["Fail"] != "" {
		return macro.Progress{}, errors.New("the service did not answer")
	}
	return macro.Progress{Wait: time.Second}, nil
}

func (e expander) Poll(_ context.Context, req macro.Request, _ macro.Handle) (macro.Progress, error) {
	return macro.Progress{Status: macro.Done, Body: encoded(one("Added", topic(object{"DisplayName": req.Stack})))}, nil
}

func (e expander) Discard(context.Context, macro.Handle) error { return nil }

func TestATemplateIsDeployedAsItsMacrosExpandedIt(t *testing.T) {
	w := newWorld(t)
	template := one("Given", topic(object{}))
	template["Transform"] = []any{"MyMacro"}
	w.failed(w.deploy(template), says("MyMacro"))
	w.engine.Macros = expander{w}
	w.succeeded(w.deploy(template), recorded("Added"))
	w.succeeded(w.deploy(template), did(counts{Unchanged: 1}))
	// A failure of the service is no fault of the template: the step is repeated.
	m := w.submit(order{template: template, change: func(r *request.Request) {
		r.Stacks[0].Parameters = map[string]string{"Fail": "yes"}
	}})
	m.step()
	if m.tries != 1 || m.ended {
		t.Errorf("%d tries, ended: %v", m.tries, m.ended)
	}
	delete(w.machines, m.name)
}

func TestATemplateWithUnreadableInputsIsRefused(t *testing.T) {
	ssm := one("A", topic(object{"DisplayName": ref("P")}))
	ssm["Parameters"] = object{"P": object{"Type": "AWS::SSM::Parameter::Value<String>", "Default": "/name"}}
	w := newWorld(t)
	w.failed(w.deploy(ssm), says("SSM parameter /name can't be read"), calls())
	maps.Copy(w.ssm, map[string]string{"/name": "from ssm"})
	w.succeeded(w.deploy(ssm))
	equal(t, "from ssm", w.record("App").Resources["A"].Properties["DisplayName"], "it has %v")
	// An output of a stack whose record is damaged, of one that there is not, and under a role.
	w.unreadable()
	for refusal, from := range map[string]object{
		"damaged": {"StackName": "Broken", "OutputName": "O"}, "stack Absent in": {"StackName": "Absent", "OutputName": "O"},
		"not the ARN of a role": {"StackName": "App", "OutputName": "O", "RoleArn": "arn:aws:iam::1:role/r"},
	} {
		from["Region"] = region
		w.failed(w.deployStack("Reader", one("R", topic(object{"DisplayName": object{"Fn::GetStackOutput": from}}))), says(refusal))
	}
}

// noZones is a service that does not tell the zones of a region.
type noZones struct{ *world }

func (noZones) Zones(context.Context, string, string) ([]string, error) {
	return nil, errors.New("access is denied")
}

func TestAStackIsRefusedWhoseZonesCannotBeRead(t *testing.T) {
	w := newWorld(t)
	w.engine.Facts = noZones{w}
	w.failed(w.deploy(one("A", topic(object{"DisplayName": object{"Fn::Select": []any{0, object{"Fn::GetAZs": ""}}}}))), says("the availability zones of "+region+" can't be read"), calls())
}

func TestAStackReadsTheOutputsOfOnesThatAreDeployedWithIt(t *testing.T) {
	output := func(name string) object {
		return object{"Fn::GetStackOutput": object{"StackName": "One", "Region": region, "OutputName": name}}
	}
	first := one("A", topic(object{}))
	first["Outputs"] = object{"Known": object{"Value": "known"}, "Made": object{"Value": ref("A")}}
	a := app{command: runlog.CommandDeploy, stacks: []appStack{
		{name: "One", template: first},
		{name: "Two", template: one("B", topic(object{"DisplayName": output("Known"), "TopicName": output("Made")})), dependsOn: []string{"One"}},
	}}
	w := newWorld(t)
	for _, result := range []string{"made anew", "unchanged"} {
		h := w.finish(w.submitApp(a))
		made := w.record("One").Resources["A"].PhysicalID
		want := map[string]any{"DisplayName": "known", "TopicName": made}
		if d := cmp.Diff(want, w.record("Two").Resources["B"].Properties); d != "" || h.Result != runlog.ResultSucceeded {
			t.Errorf("%s (-want +got):\n%s\n%s", result, d, w.story(h.RunID))
		}
		if reads := w.record("Two").OutputReads; len(reads) != 2 {
			t.Errorf("%s: it reads %+v", result, reads)
		}
	}
}

// TestAPartialUpdateIsRolledBackFromTheSecretsThatItWasSent: the provider is told in clear what the resource may have.
func TestAPartialUpdateIsRolledBackFromTheSecretsThatItWasSent(t *testing.T) {
	for _, next := range []string{firstPassword, secondPassword} {
		w := secretWorld(t)
		at := func(version string) object {
			return hidden(object{"DisplayName": withPassword(), "SignatureVersion": version}, object{})
		}
		w.deployWith(at("1"), password(firstPassword))
		w.cloud.script("update A", script{fails: failsFirst()})
		w.cloud.forget()
		h := w.deployWith(at("2"), password(next))
		calls := w.cloud.steps("update A")
		if len(calls) != 2 || h.Result != runlog.ResultFailed {
			t.Fatalf("%d updates: %s", len(calls), w.story(h.RunID))
		}
		if undo := calls[1]; undo.previous["DisplayName"] != "is "+next || undo.properties["DisplayName"] != "is "+firstPassword {
			t.Errorf("it is taken back from %v to %v", undo.previous, undo.properties)
		}
		w.has("A", "DisplayName", "is "+firstPassword)
		concealed(w)
	}
}

func TestACreateInFlightWaitsOutASecretThatCannotBeRead(t *testing.T) {
	w := newWorld(t)
	source := &secrets{values: map[string]string{"db": firstPassword}}
	w.engine.Secrets = source
	m := w.submitDeploy(referring("1"))
	m.until(m.atItem("A"))
	m.diesIn("A", runlog.OpSucceeded)

	other := w.process("another provisioner")
	other.Secrets = &secrets{fails: secret.ErrUnavailable}
	if status, err := m.provision(other, "A"); err != nil || runlog.OpStatus(status.Status).Ended() {
		t.Errorf("without its secret the operation is %s with the error %v, and should stay open", status.Status, err)
	}
	w.succeeded(w.finish(m))
	if live := w.cloud.exists(); len(live) != 1 {
		t.Errorf("the live resources are %v, want one", live)
	}
}
