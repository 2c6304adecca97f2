package run_test

import (
	"context"
	"encoding/base64"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// publishing is a template whose output Out is exported as "out".
func publishing(template object, value any) object {
	return with(template, object{"Outputs": object{"Out": object{"Value": value, "Export": object{"Name": "out"}}}})
}

// giver publishes a text with its password, which it is given unless that is "".
func giver(value string) appStack {
	s := appStack{name: "Giver", template: publishing(hidden(object{}, object{}), withPassword())}
	if value != "" {
		s.values = password(value)
	}
	return s
}

func showing(value any) object { return topic(object{"DisplayName": value}) }

func taker(r object) appStack { return appStack{name: "App", template: resources(r)} }

func (w *world) deployAll(stacks ...appStack) runlog.Header {
	w.Helper()
	w.cloud.forget()
	defer concealed(w)
	return w.finish(w.submitApp(app{command: runlog.CommandDeploy, stacks: stacks}))
}

// unbegun: the deployment was refused before any stack had a run.
func unbegun(w *world, h runlog.Header) string {
	return unlike("the runs of stacks", 0, len(w.children(h.RunID)))
}

func TestASecretOutputReachesItsReadersInTheSameDeployment(t *testing.T) {
	for what, read := range map[string]object{
		"the export out":                 {"Fn::ImportValue": object{"Fn::Join": []any{"", []any{"o", "ut"}}}},
		"the output Giver|eu-west-1|Out": {"Fn::GetStackOutput": object{"StackName": "Giver", "OutputName": "Out"}},
	} {
		w := secretWorld(t)
		around := func(text string) object { return showing(object{"Fn::Sub": []any{text + " ${V}", object{"V": read}}}) }
		first, more := taker(object{"R": around("it")}), taker(object{"R": around("it"), "S": showing(read)})
		w.succeeded(w.deployAll(giver(firstPassword), first))
		w.has("R", "DisplayName", "it is "+firstPassword)

		// As long as it stays, nobody needs it.
		w.succeeded(w.deployAll(giver(firstPassword), first), calls())
		w.succeeded(w.deployAll(giver(""), first), calls())
		w.succeeded(w.deployAll(first), calls())

		w.failed(w.deployAll(more), unbegun, warns("S", what+" is derived from a NoEcho value", "the resource is created"))
		w.failed(w.deployAll(taker(object{"R": around("that")})), unbegun, warns("R", what, "has changed"))
		w.failed(w.deployAll(giver(""), more), unbegun, says("parameter Password is needed", "S of stack App has to be written"))
		w.succeeded(w.deployAll(giver(firstPassword), more), calls("create S"))

		w.succeeded(w.deployAll(giver(secondPassword), more), calls("update R", "update S"))
		w.has("R", "DisplayName", "it is "+secondPassword)
		w.has("S", "DisplayName", "is "+secondPassword)
	}
}

func TestASecretExportDoesNotChangeWhileItIsImported(t *testing.T) {
	w, reader := secretWorld(t), taker(object{"R": showing(importOf("out"))})
	w.succeeded(w.deployAll(giver(firstPassword), reader))
	w.succeeded(w.deployAll(giver(firstPassword)))
	w.failed(w.deployAll(giver(secondPassword)), unbegun, says("the value of the export out would change"))

	// The deploy is bound to a plan that shows it.
	both := []appStack{giver(secondPassword), reader}
	shown := w.succeeded(w.finish(w.submitApp(app{command: runlog.CommandPlan, of: runlog.CommandDeploy, stacks: both})))
	views := must(w.engine.PlanViews(w.Context(), shown.RunID))(w)
	same(w, "the outputs", []diff.OutputChange{
		{Name: "Out", Kind: "modify", Old: "***", New: "***"}, {Name: "out", Export: true, Kind: "modify", Old: "***", New: "***"},
	}, views[0].Outputs)
	same(w, "the reader", []diff.PropertyChange{{Path: "DisplayName", Old: "***", New: "***"}}, views[1].Changes[0].Changes)
	w.succeeded(w.finish(w.submitApp(app{command: runlog.CommandDeploy, stacks: both, planRun: shown.RunID})), calls("update R"))
	concealed(w)
}

func TestAnImportedSecretIsMaskedAndPassedOn(t *testing.T) {
	w := secretWorld(t)
	middle := appStack{name: "Middle", template: with(one("M", showing("m")), object{"Outputs": object{
		"On":    object{"Value": object{"Fn::Select": []any{1, object{"Fn::Split": []any{" ", importOf("out")}}}}, "Export": object{"Name": "on"}},
		"Named": object{"Value": "x", "Export": object{"Name": importOf("out")}},
	}})}
	reader := taker(object{"R": showing(object{"Fn::Base64": importOf("on")})})
	w.cloud.script("create R", script{fails: func(int) *provider.Error {
		return &provider.Error{Kind: provider.KindInvalid, Message: "not " + firstPassword}
	}})
	h := w.failed(w.deployAll(giver(firstPassword), middle, reader), because("R", "not ***"))
	w.holds(w.children(h.RunID)["Middle"], says("its name is derived from a secret of another stack"))
	w.failed(w.deployAll(middle, reader), unbegun, says("the export out is derived from"))
	w.cloud.script("create R", script{})
	w.partial(w.deployAll(giver(firstPassword), middle, reader), calls("create R")) // The export Named is still left out.
	w.has("R", "DisplayName", base64.StdEncoding.EncodeToString([]byte(firstPassword)))
}

func TestAMaskWithoutADigestIsNotImported(t *testing.T) {
	w, reader := secretWorld(t), appStack{name: "Reader", template: one("R", showing(importOf("out")))}
	old := giver(firstPassword)
	old.name = "App"
	w.succeeded(w.deployAll(old))
	w.editSidecar(func(c *state.Sidecar) { c.Next.Masked = nil }) // as an earlier release has left it
	w.failed(w.deployAll(reader), unbegun, says("it is not known whether it has changed"))
	w.succeeded(w.deployAll(old, reader), calls("create R"))
}

// making is a template with a handler that answers with a secret, by its version.
func (w *world) making(version string) object {
	w.cloud.around = func(_ context.Context, _ string, req provider.Request, do try) (provider.Progress, error) {
		p, err := do()
		if provider.IsCustom(req.Type) {
			p.NoEcho, p.Attributes = true, object{"Token": map[any]string{"1": firstPassword, "2": secondPassword}[req.Properties["Version"]]}
		}
		return p, err
	}
	maker := object{"Type": "Custom::Maker", "Properties": object{"ServiceToken": "arn:aws:lambda:eu-west-1:1:function:f", "Version": version}}
	return publishing(one("Maker", maker), att("Maker", "Token"))
}

// nesting is a nested stack whose address, as the CDK's, follows from its template.
func (w *world) nesting(template, parameters object, inner map[string]request.Nested) (object, map[string]request.Nested) {
	r, key := nestedIn(parameters), w.store(template)
	r["Properties"].(object)["TemplateURL"] = "https://s3.amazonaws.com/" + key
	return r, map[string]request.Nested{"Kid": {TemplateKey: key, Nested: inner}}
}

func TestTheSecretResponseOfAHandlerReachesOtherStacks(t *testing.T) {
	for _, inside := range []bool{false, true} {
		w := secretWorld(t)
		stacks := func(version string, readers ...string) []appStack {
			all, r, read := []appStack{{name: "Giver", template: w.making(version)}}, object{}, importOf("out")
			s := taker(r)
			if inside {
				all, read = nil, att("Kid", "Outputs.Out")
				r["Kid"], s.nested = w.nesting(w.making(version), nil, nil)
			}
			for _, id := range readers {
				r[id] = showing(read)
			}
			return append(all, s)
		}
		w.succeeded(w.deployAll(stacks("1", "R")...))
		w.has("R", "DisplayName", firstPassword)
		w.succeeded(w.deployAll(stacks("1", "R")...), calls())
		w.succeeded(w.deployAll(stacks("1", "R", "S")...), calls("create S"))
		w.has("S", "DisplayName", firstPassword)
		w.succeeded(w.deployAll(stacks("2", "R", "S")...))
		w.has("R", "DisplayName", secondPassword)
		w.has("S", "DisplayName", secondPassword)
	}
}

func TestANestedStackRunsWithoutTheSecretThatItOnceGave(t *testing.T) {
	w := secretWorld(t)
	parent := func(other string, outputs, readers object) appStack {
		template, s := w.making("1"), taker(readers)
		template["Resources"].(object)["T"] = showing(other)
		maps.Copy(template["Outputs"].(object), outputs)
		readers["Kid"], s.nested = w.nesting(template, nil, nil)
		return s
	}
	read := func() object { return object{"R": showing(att("Kid", "Outputs.Out")), "S": showing("s")} }
	w.succeeded(w.deployAll(parent("a", nil, read())))
	// Release 0.3.0 did not seal the attributes.
	sidecar, etag, err := w.states.LoadSidecar(t.Context(), "App~Kid", region)
	if err != nil {
		t.Fatal(err)
	}
	delete(sidecar.Next.Masked, "Maker.@")
	must(w.states.SaveSidecar(t.Context(), sidecar, etag))(w)
	w.succeeded(w.deployAll(parent("b", nil, read())), calls("update T"))
	for _, output := range []string{"Outputs.Out", "Outputs.New"} {
		more := parent("c", object{"New": object{"Value": att("Maker", "Token")}}, with(read(), object{"S": showing(att("Kid", output))}))
		w.failed(w.deployAll(more), unbegun, says("attribute Maker.Token is needed"))
	}
	w.failed(w.deployAll(parent("c", nil, with(read(), object{"R": showing(object{"Fn::Sub": "x${Kid.Outputs.Out}"})}))),
		because("R", "the nested stack does not have in this deployment"))
	w.has("R", "DisplayName", firstPassword)
}

// family is App, whose password goes down two levels, where it is no NoEcho parameter, and comes back in a text.
func (w *world) family(value string, readers ...string) appStack {
	innermost, below := w.nesting(publishing(kid(text, nil), object{"Fn::Sub": "has ${P}"}), object{"P": ref("P")}, nil)
	middle := kid(text, object{
		"Resources": object{"Kid": innermost},
		"Outputs":   object{"Out": object{"Value": att("Kid", "Outputs.Out")}, "Plain": object{"Value": "plain"}},
	})
	s, r := giver(value), object{"Open": showing(att("Kid", "Outputs.Plain"))}
	s.name, s.template = "App", with(hidden(nil, nil), resources(r))
	r["Kid"], s.nested = w.nesting(middle, object{"P": ref("Password")}, below)
	for _, id := range readers {
		r[id] = showing(att("Kid", "Outputs.Out"))
	}
	return s
}

func TestASecretOutputOfANestedStackReachesItsParent(t *testing.T) {
	w := secretWorld(t)
	w.succeeded(w.deployAll(w.family(firstPassword, "R")))
	w.has("R", "DisplayName", "has "+firstPassword)
	equal(t, "plain", w.record("App").Resources["Open"].Properties["DisplayName"], "an output that is no secret is recorded as %v")
	w.succeeded(w.deployAll(w.family(firstPassword, "R")), did(counts{Unchanged: 3}))
	w.succeeded(w.deployAll(w.family("", "R")), did(counts{Unchanged: 3}))

	// The nested stacks have not changed, and run for who needs their output.
	w.failed(w.deployAll(w.family("", "R", "S")), unbegun, says("parameter Password is needed"))
	w.succeeded(w.deployAll(w.family(firstPassword, "R", "S")), calls("create S"))
	other := appStack{name: "Other", template: one("O", showing(importOf("out")))}
	w.succeeded(w.deployAll(w.family(firstPassword, "R", "S"), other), calls("create O"))
	w.succeeded(w.deployAll(w.family("", "R", "S"), other), calls())
	other.template = one("O", showing(object{"Fn::Join": []any{" ", []any{"it", importOf("out")}}}))
	w.succeeded(w.deployAll(w.family(firstPassword, "R", "S"), other), calls("update O"))

	w.succeeded(w.deployAll(w.family(secondPassword, "R", "S"), other), calls("update T", "update R", "update S", "update O"))
	w.has("S", "DisplayName", "has "+secondPassword)
	w.hasIn("Other", "O", "DisplayName", "it has "+secondPassword)

	w.failed(w.deployAll(w.family(secondPassword, "R", "S", "Bad")), because("Bad", ""), recorded("Kid", "Open", "R", "S"))
	w.succeeded(w.deployAll(w.family(secondPassword, "R", "S"), other), calls())
}

func TestANestedStackFollowsWhatItImports(t *testing.T) {
	for name, givers := range map[string][2]appStack{
		"a secret": {giver(firstPassword), giver(secondPassword)},
		"a text":   {{template: publishing(one("A", showing("a")), "1")}, {template: publishing(one("A", showing("a")), "2")}},
		"an id":    {{template: publishing(one("A", showing("a")), ref("A"))}, {template: publishing(one("B", showing("b")), ref("B"))}},
	} {
		w, r := secretWorld(t), object{}
		s := taker(r)
		r["Kid"], s.nested = w.nesting(one("T", showing(importOf("out"))), nil, nil)
		givers[0].name, givers[1].name = "Giver", "Giver"
		w.succeeded(w.deployAll(givers[0], s))
		w.holds(w.children(w.deployAll(givers[0], s).RunID)["App"], did(counts{Unchanged: 1}))
		w.succeeded(w.deployAll(givers[1], s))
		equal(t, 1, len(w.cloud.steps("update T")), name+": %d updates")
	}
}

func TestASecretOutputArrivesWhicheverCallOfTheVaultBreaks(t *testing.T) {
	sample.Slow(t)
	keys := newWorld(t).vault().Sealer
	play := func(t *testing.T, b breakage) *world {
		w := newWorld(t, b.name)
		w.engine.Vault = &secret.Vault{Objects: w.engine.Objects, Sealer: keys}
		m := w.submitApp(app{command: runlog.CommandDeploy, stacks: []appStack{
			w.family(firstPassword, "R"), {name: "Other", template: one("O", showing(importOf("out")))},
		}})
		*w.faults = faults{}
		w.faults.strike(b)
		w.succeeded(w.finish(m))
		w.has("R", "DisplayName", "has "+firstPassword)
		w.hasIn("Other", "O", "DisplayName", "has "+firstPassword)
		concealed(w)
		return w
	}
	// The first write and the first read of every secret.
	all := play(t, breakage{}).faults.names
	for k, name := range all {
		if strings.Contains(name, "/vault/") && !strings.HasPrefix(name, "delete") && slices.Index(all, name) == k && !most(k, name) {
			play(t, breakage{name: name, call: k + 1, after: writes(name)})
		}
	}
}
