package submit

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

var now = time.Date(2026, 11, 30, 12, 0, 0, 0, time.UTC)

func desk() Desk {
	clk := clocktest.NewFake(now)
	return Desk{Engine: &run.Engine{Objects: &memory.Objects{Now: clk.Now}, Clock: clk}, Account: "111111111111", Region: "eu-west-1", Holder: "process-1"}
}

func (d Desk) stored(t *testing.T, key string) string {
	t.Helper()
	o, err := d.Engine.Objects.Get(t.Context(), key)
	if err != nil {
		t.Fatal(err)
	}
	return string(o.Body)
}

const parameterized = `{"Parameters":{"P":{"Type":"String"},"Q":{"Type":"String"}},"Resources":{"T":{"Type":"AWS::SNS::Topic"}}}`

func twoStacks() []*assembly.Stack {
	code, site := assembly.Asset{ID: "code", Kind: "file"}, assembly.Asset{ID: "site", Kind: "file"}
	return []*assembly.Stack{
		{
			ID: "A", Name: "A", DisplayName: "App/A", Template: []byte(parameterized), Assets: []assembly.Asset{code, code, site},
			Parameters: map[string]string{"P": "app", "Q": "app"}, Tags: map[string]string{"team": "x"}, TerminationProtection: true,
		},
		{
			ID: "B", Name: "B", DisplayName: "App/B", Account: "222222222222", Region: "us-east-1", DependsOn: []string{"A"},
			Template: []byte(`{"Resources":{"Q":{"Type":"AWS::SQS::Queue"}}}`), Assets: []assembly.Asset{code},
		},
	}
}

func TestARequestNamesPlacesAndKeepsTemplatesUnderTheirDigests(t *testing.T) {
	d := desk()
	d.Role = &acting.Role{ARN: "arn:aws:iam::111111111111:role/deploy"}
	stacks := twoStacks()
	got, err := d.Prepare(t.Context(), nil, stacks, run.Submission{
		Command: runlog.CommandDeploy, Caller: "me", Parameters: map[string]map[string]string{"A": {"Q": "line"}},
	})
	if err != nil {
		t.Fatal(err)
	}
	key := func(s *assembly.Stack) string {
		sum := sha256.Sum256(s.Template)
		return layout.Template.Key(hex.EncodeToString(sum[:]))
	}
	want := request.Request{
		Version: request.Version, RunID: got.RunID, Command: runlog.CommandDeploy,
		Submitted: request.Submitted{Caller: "me", Region: "eu-west-1", Holder: "process-1", CreatedAt: now},
		Stacks: []request.Stack{
			{
				StackRef: addrs.StackRef{Account: "111111111111", Region: "eu-west-1", Name: "A"}, DisplayName: "App/A",
				StackSubmitted: request.StackSubmitted{
					TemplateKey: key(stacks[0]), Parameters: map[string]string{"P": "app", "Q": "line"}, Tags: map[string]string{"team": "x"},
					TerminationProtection: true, Assets: []string{"code", "code", "site"}, AssetNames: []string{},
				},
				Role: d.Role,
			},
			{
				StackRef: addrs.StackRef{Account: "222222222222", Region: "us-east-1", Name: "B"}, DisplayName: "App/B",
				StackSubmitted: request.StackSubmitted{
					TemplateKey: key(stacks[1]), Parameters: map[string]string{}, Assets: []string{"code.222222222222.us-east-1"}, AssetNames: []string{},
				},
				DependsOn: []string{"A"}, Role: d.Role,
			},
		},
		Assets: []request.Asset{
			{ID: "code", Asset: stacks[0].Assets[0]}, {ID: "site", Asset: stacks[0].Assets[2]},
			{ID: "code.222222222222.us-east-1", Asset: stacks[1].Assets[0]},
		},
	}
	want.Unreviewed = true // It has no plan run.
	want.Audit = &runlog.Audit{Name: "me", Assembly: runstore.Digest(want.Stacks[0].TemplateKey, want.Stacks[1].TemplateKey)}
	for _, s := range want.Stacks {
		want.Audit.Stacks = append(want.Audit.Stacks, runlog.AuditedStack{StackRef: s.StackRef, Role: d.Role.ARN})
	}
	if diff := cmp.Diff(asJSON(t, want), asJSON(t, got)); diff != "" {
		t.Errorf("it asks for something else (-want +got):\n%s", diff)
	}
	if !strings.HasPrefix(got.RunID, "20261130T120000000Z-") {
		t.Errorf("the id of the run is %s", got.RunID)
	}
	for _, s := range stacks {
		if body := d.stored(t, key(s)); body != string(s.Template) {
			t.Errorf("the template of %s is kept as %s", s.Name, body)
		}
	}
	if stacks[0].Parameters["Q"] != "app" {
		t.Error("the app's own values have been changed")
	}
}

func TestBuildingARequestIsIdempotent(t *testing.T) {
	d := desk()
	d.RunID, d.CreatedAt = "20261130T110000000Z-01234567", now.Add(-time.Hour)
	sub := run.Submission{Command: runlog.CommandPlan, Of: runlog.CommandDeploy}
	one, err := d.Prepare(t.Context(), nil, twoStacks(), sub)
	if err != nil {
		t.Fatal(err)
	}
	two, err := d.Prepare(t.Context(), nil, twoStacks(), sub)
	if err != nil {
		t.Fatal(err)
	}
	if one.RunID != d.RunID || !one.CreatedAt.Equal(d.CreatedAt) || one.Of != runlog.CommandDeploy || one.Stacks[0].TemplateKey == "" {
		t.Errorf("it asks for %s", asJSON(t, one))
	}
	if diff := cmp.Diff(asJSON(t, one), asJSON(t, two)); diff != "" {
		t.Errorf("the result differs from the expected one:\n%s", diff)
	}
}

// TestADestroyNeedsNoTemplate: nor the values of parameters, which may be secrets.
func TestADestroyNeedsNoTemplate(t *testing.T) {
	d := desk()
	got, err := d.Prepare(t.Context(), nil, twoStacks(), run.Submission{Command: runlog.CommandDestroy})
	if err != nil || got.Stacks[0].TemplateKey != "" || got.Stacks[0].Parameters != nil {
		t.Errorf("got the error %v and the request %s, want no template and no parameters", err, asJSON(t, got))
	}
	if kept, err := d.Engine.Objects.List(t.Context(), "slipway/", objectstore.Bounds{}); err != nil || len(kept) > 0 {
		t.Errorf("kept are %v, %v", kept, err)
	}
}

func TestNoEchoParametersNeedAVault(t *testing.T) {
	d := desk()
	stacks := twoStacks()[:1]
	stacks[0].Template = []byte(strings.Replace(parameterized, `"P":{`, `"P":{"NoEcho":true,`, 1))
	_, err := d.Prepare(t.Context(), nil, stacks, run.Submission{Command: runlog.CommandDeploy})
	if err == nil || !strings.Contains(err.Error(), "the parameters of stack A") {
		t.Errorf("it says %v", err)
	}
	if kept, err := d.Engine.Objects.List(t.Context(), "slipway/", objectstore.Bounds{}); err != nil || len(kept) > 0 {
		t.Errorf("kept are %v, %v", kept, err)
	}
}

// nesting is an app whose stack holds the given nested template, which holds another one.
func nesting(t *testing.T, deepest string) *assembly.Assembly {
	t.Helper()
	nested := func(template string) string {
		return `{"Resources":{"Kid":{"Type":"AWS::CloudFormation::Stack","Properties":{"TemplateURL":"x"},"Metadata":{"aws:asset:path":"` + template + `"}}}}`
	}
	asm, err := assembly.ReadFS(fstest.MapFS{
		"manifest.json": {Data: []byte(testfiles.Manifest(testfiles.Stack{ID: "Top", Template: "top.json"}))},
		"top.json":      {Data: []byte(nested("middle.json"))},
		"middle.json":   {Data: []byte(nested("deep.json"))},
		"deep.json":     {Data: []byte(strings.ReplaceAll(deepest, "MIDDLE", nested("middle.json")))},
	})
	if err != nil {
		t.Fatal(err)
	}
	return asm
}

func TestNestedTemplatesAreKeptInAllDepths(t *testing.T) {
	d := desk()
	asm := nesting(t, `{"Resources":{}}`)
	got, err := d.Prepare(t.Context(), asm, asm.Stacks, run.Submission{Command: runlog.CommandPlan, Of: runlog.CommandDeploy})
	if err != nil {
		t.Fatal(err)
	}
	middle := got.Stacks[0].Nested["Kid"]
	deep := middle.Nested["Kid"]
	if !strings.Contains(d.stored(t, middle.TemplateKey), "deep.json") || d.stored(t, deep.TemplateKey) != `{"Resources":{}}` || deep.Nested != nil {
		t.Errorf("kept are %s", asJSON(t, got.Stacks))
	}
}

func TestANoEchoDefaultIsRemovedFromTheStoredTemplate(t *testing.T) {
	d := desk()
	asm := nesting(t, `{"Parameters":{"P":{"Type":"String","NoEcho":true,"Default":"marker"},"L":{"Type":"String","NoEcho":"true","Default":["marker"]},
		"Named":{"Type":"AWS::SSM::Parameter::Value<String>","NoEcho":true,"Default":"/a/name"}},"Resources":{}}`)
	sub := run.Submission{Command: runlog.CommandPlan, Of: runlog.CommandDeploy, Options: request.Options{Recursive: true}}
	if _, err := d.Prepare(t.Context(), asm, asm.Stacks, sub); err == nil || !strings.Contains(err.Error(), "no run vault") {
		t.Errorf("without a vault it says %v", err)
	}
	d.Engine.Vault = &secret.Vault{Objects: d.Engine.Objects, Sealer: &secret.KeyFile{Path: filepath.Join(t.TempDir(), "keys")}}
	got, err := d.Prepare(t.Context(), asm, asm.Stacks, sub)
	if err != nil {
		t.Fatal(err)
	}
	deep := got.Stacks[0].Nested["Kid"].Nested["Kid"]
	if body := d.stored(t, deep.TemplateKey); strings.Contains(body, "marker") || !strings.Contains(body, "/a/name") || len(deep.Defaults) != 1 || deep.Defaults["P"] == "" {
		t.Errorf("kept are %s and %v", body, deep.Defaults)
	}
}

func TestANestedStackThatContainsItselfIsRefused(t *testing.T) {
	d := desk()
	asm := nesting(t, "MIDDLE")
	_, err := d.Prepare(t.Context(), asm, asm.Stacks, run.Submission{Command: runlog.CommandPlan, Of: runlog.CommandDeploy, Options: request.Options{Recursive: true}})
	if err == nil || !strings.Contains(err.Error(), "a nested stack contains itself") || !strings.Contains(err.Error(), "Top") {
		t.Errorf("it says %v", err)
	}
}

func asJSON(t *testing.T, v any) string {
	t.Helper()
	body, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		t.Fatal(err)
	}
	return string(body)
}

func TestOnlyAPlanIsLenient(t *testing.T) {
	for command, want := range map[runlog.Command]diag.Severity{
		runlog.CommandPlan: diag.Warning, runlog.CommandDeploy: diag.Error, runlog.CommandDestroy: diag.Error, runlog.CommandRollback: diag.Error,
	} {
		req, err := desk().Prepare(t.Context(), nil, twoStacks(), run.Submission{Command: command, Options: request.Options{Lenient: true}})
		if got := req.Options.Severity(); err != nil || got != want {
			t.Errorf("what guards and policies have against a %s is a %v: %v", command, got, err)
		}
	}
}
