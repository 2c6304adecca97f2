package run_test

import (
	"context"
	"encoding/base64"
	"maps"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestTheSecretResponseOfAHandlerReachesItsReaders(t *testing.T) {
	w := secretWorld(t)
	// The handlers of custom resources answer with a secret of their own, which changes with their properties.
	w.cloud.around = func(_ context.Context, _ string, req provider.Request, do try) (provider.Progress, error) {
		p, err := do()
		if err == nil && p.Done && provider.IsCustom(req.Type) {
			version, _ := req.Properties["Version"].(string)
			p.NoEcho, p.Attributes = true, map[string]any{"Token": "marker-" + version + "-token", "Arn": "marker-" + version + "-arn"}
		}
		return p, err
	}
	template := func(version string, reader, other object) object {
		return resources(object{
			"Maker": object{"Type": "Custom::Maker", "Properties": object{"ServiceToken": "arn:aws:lambda:eu-west-1:1:function:f", "Version": version}},
			"A":     topic(reader), "B": topic(other),
		})
	}
	reads := func() object { return object{"DisplayName": object{"Fn::Sub": "has ${Maker.Token}"}} }
	replaced := func() object { return with(reads(), object{"FifoTopic": true}) }
	w.succeeded(w.deploy(template("one", reads(), object{})))
	w.has("A", "DisplayName", "has marker-one-token")
	same(w, "the recorded attributes", map[string]any{"Token": "***", "Arn": "***"}, w.record("App").Resources["Maker"].Attributes)
	for key, body := range w.objects.Bodies("") {
		if strings.Contains(body, "marker-one") {
			t.Errorf("%s holds the answer", key)
		}
	}
	for _, c := range []struct {
		name     string
		template object
		changed  int
		has      string
	}{
		{"nothing has changed", template("one", reads(), object{}), 0, "has marker-one-token"},
		{"another resource changes", template("one", reads(), object{"DisplayName": "b"}), 1, "has marker-one-token"},
		{"another resource reads it", template("one", reads(), object{"DisplayName": att("Maker", "Token")}), 1, "has marker-one-token"},
		{"the text around it changes", template("one", object{"DisplayName": object{"Fn::Sub": "had ${Maker.Token}"}}, object{"DisplayName": "b"}), 2, "had marker-one-token"},
		{"the handler is asked again", template("two", reads(), object{"DisplayName": "b"}), 2, "has marker-two-token"},
		{"and another resource reads it", template("three", reads(), object{"DisplayName": att("Maker", "Token")}), 3, "has marker-three-token"},
		{"its reader is replaced", template("three", replaced(), object{"DisplayName": att("Maker", "Token")}), 0, "has marker-three-token"},
		{"and the handler is asked again", template("four", replaced(), object{"DisplayName": att("Maker", "Token")}), 3, "has marker-four-token"},
	} {
		h := w.deploy(c.template)
		if h.Result != runlog.ResultSucceeded || h.Counts.Updated != c.changed {
			t.Errorf("%s: got %s with %+v and the events %s, want success with %d updates", c.name, h.Result, h.Counts, w.story(h.RunID), c.changed)
		}
		w.has("A", "DisplayName", c.has)
	}
	w.has("B", "DisplayName", "marker-four-token")
}

func TestAnOutputOfASecretIsMasked(t *testing.T) {
	w := secretWorld(t)
	template := hidden(object{"DisplayName": withPassword()}, object{})
	template["Conditions"] = object{"Never": object{"Fn::Equals": []any{"a", "b"}}}
	template["Outputs"] = object{
		"Whole":  object{"Value": ref("Password")},
		"Plain":  object{"Value": ref("Size"), "Export": object{"Name": object{"Fn::Join": []any{"", []any{"x", ref("Password")}}}}},
		"Hidden": object{"Value": ref("Password"), "Export": object{"Name": "hidden"}},
		"Never":  object{"Value": ref("Password"), "Condition": "Never", "Export": object{"Name": ref("Password")}},
	}
	w.partial(w.deployWith(template, password("name-of-export")), says("its name holds the value of a NoEcho parameter"))
	same(w, "outputs", map[string]any{"Whole": "***", "Hidden": "***", "hidden": "***", "Plain": "small"}, w.record("App").Outputs)
	// Without the value the name of the export is not known.
	w.partial(w.deployWith(template, nil), silent("the export of Never", "the export of Hidden"),
		says("the export of Plain is left out: its name is derived from the NoEcho parameter Password"))
	// What is published as a mask can't be read.
	for refusal, value := range map[string]any{
		"the export hidden is derived from": importOf("hidden"),
		"the output ":                       object{"Fn::GetStackOutput": object{"StackName": "App", "Region": region, "OutputName": "Whole"}},
	} {
		w.failed(w.deployStack("Reader", one("R", topic(object{"DisplayName": value}))), says(refusal, "NoEcho"))
	}
}

func TestASecretThatAServiceEchoesIsNotStored(t *testing.T) {
	encoded := base64.StdEncoding.EncodeToString([]byte(firstPassword))
	at := func(version string) object {
		return hidden(object{"DisplayName": object{"Fn::Base64": ref("Password")}, "SignatureVersion": version}, object{})
	}
	w := secretWorld(t)
	w.deployWith(at("1"), password(firstPassword))
	echo, refusal := map[string]any{"Echo": "has " + encoded, "Plain": "p"}, ""
	w.cloud.around = func(_ context.Context, _ string, _ provider.Request, do try) (provider.Progress, error) {
		if refusal != "" {
			return provider.Progress{}, &provider.Error{Kind: provider.KindInvalid, Message: refusal}
		}
		p, err := do()
		p.Observed, p.Attributes = maps.Clone(echo), maps.Clone(echo)
		return p, err
	}
	w.deployWith(at("2"), password(firstPassword))
	r := w.record("App").Resources["A"]
	want := map[string]any{"Echo": "has ***", "Plain": "p"}
	if cmp.Diff(want, r.Attributes) != "" || cmp.Diff(want, r.ObservedProperties) != "" {
		t.Errorf("recorded are %v and %v", r.Attributes, r.ObservedProperties)
	}
	// The value itself, of which the property holds only what is made from it.
	refusal = "no " + firstPassword + ", nor " + encoded
	h := w.deployWith(at("3"), password(firstPassword))
	if h.Failure == nil || strings.Contains(h.Failure.Detail, encoded) || !strings.Contains(h.Failure.Detail, "no ***, nor ***") {
		t.Errorf("the failure is %+v, want both forms of the secret to be redacted", h.Failure)
	}
	concealed(w)
	// A value that this run does not have is not found by its text: the whole property is masked.
	refusal, echo = "", map[string]any{"DisplayName": encoded, "Plain": "p"}
	w.editUnderSidecar(func(rec *state.Record) { rec.Resources["A"].ProvisionedBy = string(provider.RouteCloudControl) })
	w.succeeded(w.deployWith(at("4"), nil))
	if got := w.record("App").Resources["A"].ObservedProperties; cmp.Diff(map[string]any{"DisplayName": "***", "Plain": "p"}, got) != "" {
		t.Errorf("recorded is %v", got)
	}
}
