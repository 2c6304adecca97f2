package diagnosis

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/aws/requestlog"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/construct"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/mode/local"
	"github.com/slipway-cdk/slipway/pkg/report/timeline"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// private has what a bug report must not contain. Every word begins with Zq, so that none occurs in a report by chance.
type private struct{ account, stack, name, parameter, secret string }

var privates = rapid.Custom(func(t *rapid.T) private {
	word := func(label string) string { return rapid.StringMatching(`Zq[a-zA-Z0-9]{6,12}`).Draw(t, label) }
	return private{rapid.StringMatching(`[1-9]\d{11}`).Draw(t, "account"), word("stack"), word("name"), word("parameter"), word("secret")}
})

func (p private) all() []string { return []string{p.account, p.stack, p.name, p.parameter, p.secret} }

// shared returns a run's bug report, and fails the test if that has anything private.
func (p private) shared(t rapid.TB, c *timeline.Timeline) BugReport {
	report := NewBugReport("1.0.0", "local", c, Reader{}.Diagnose(c))
	text, err := json.Marshal(report)
	if err != nil {
		t.Fatal(err)
	}
	for _, word := range p.all() {
		if strings.Contains(string(text), word) {
			t.Fatalf("the report has %s: %s", word, text)
		}
	}
	if len(report.Causes) == 0 {
		t.Fatalf("the report has no cause: %s", text)
	}
	return report
}

func TestABugReportHasNothingFromTheTextsOfARun(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		p := privates.Draw(t, "private")
		text := strings.Join(p.all(), " ")
		types := []string{"AWS::SQS::Queue", "Custom::LogRetention", "Custom::" + p.name, "AWS::SQS::" + p.name, p.name + "::A::B::MODULE", p.name}
		origin := construct.Origin{ConstructPath: text, Source: text}
		c := timeline.New(p.name)
		r := c.Runs[0]
		r.Header = runlog.Header{
			RunID: p.name, Root: p.name, Kind: runlog.KindStack, Command: runlog.CommandDeploy, Status: runlog.StatusClosed, Result: runlog.ResultFailed,
			Stack: addrs.StackRef{Account: p.account, Region: rapid.SampledFrom([]string{"eu-west-1", p.name}).Draw(t, "region"), Name: p.stack},
			Owner: text, Cause: text, Audit: &runlog.Audit{Principal: text, Name: text}, Failure: &runlog.Failure{Summary: text, Detail: text, LogicalID: p.name},
		}
		if rapid.Bool().Draw(t, "refused") {
			r.Diagnostics = diag.Diagnostics{{
				Severity: diag.Error, Code: "unknown_property", Summary: text, Detail: text, Next: text, Path: text, Stack: p.stack, Account: p.account, Origin: origin,
			}}
		}
		for range rapid.IntRange(0, 3).Draw(t, "failures") {
			code := rapid.SampledFrom([]string{"", "AccessDenied", "LimitExceeded", provider.CodeHandlerFailed, text, "E" + p.account}).Draw(t, "code")
			kind := rapid.SampledFrom([]provider.Kind{provider.KindFailed, provider.KindAccessDenied, provider.KindTimeout}).Draw(t, "kind")
			r.Ops = append(r.Ops, &timeline.Op{
				PlannedOp: runlog.PlannedOp{ID: p.name, LogicalID: p.name, Type: rapid.SampledFrom(types).Draw(t, "type"), Origin: origin, Properties: p.all()},
				Name:      text, Status: timeline.Failed, End: 1, PhysicalID: text, Message: text,
				Error:    &runlog.OpError{Kind: kind, Code: code, Message: text, RequestID: text, Source: text},
				Requests: []requestlog.Request{{Service: "SQS", Operation: "CreateQueue", Status: 400, Code: code}},
			})
		}
		p.shared(t, c)
	})
}

// quoting fails every create of a custom resource with a message that quotes the whole request.
type quoting struct{ provider.Provider }

func (q quoting) Create(ctx context.Context, req provider.Request) (provider.Progress, error) {
	if provider.IsCustom(req.Type) {
		return provider.Progress{}, providerError(provider.KindFailed, provider.CodeHandlerFailed, fmt.Sprint(req))
	}
	return q.Provider.Create(ctx, req)
}

func TestABugReportOfADeployHasNoParameterSecretOrAccount(t *testing.T) {
	const queue = `{"Type": "AWS::SQS::Queue", "DependsOn": "First", "Properties": {"QueueName": {"Fn::GetAtt": ["First", "QueueName"]}, "KmsMasterKeyId": {"Ref": "Secret"}}}`
	for i, c := range []struct{ resource, want string }{
		{queue, "name-taken AWS::SQS::Queue create AlreadyExists"},
		{`{"Type": "Custom::NAME", "Properties": {"ServiceToken": {"Fn::Sub": "arn:aws:lambda:us-east-1:${AWS::AccountId}:function:${Plain}"}, "NAME": {"Ref": "Secret"}}}`,
			"handler custom resource create HandlerFailed"},
		{`{"Type": "AWS::SQS::Queue", "Properties": {"NAME": {"Ref": "Plain"}}}`, "refused"},
	} {
		p := privates.Example(i)
		dir := t.TempDir()
		for file, text := range map[string]string{
			"manifest.json": testfiles.Manifest(testfiles.Stack{ID: p.stack, Template: "t.json", Account: p.account, Region: "us-east-1"}),
			"t.json": `{"Parameters": {"Plain": {"Type": "String"}, "Secret": {"Type": "String", "NoEcho": true}},
				"Resources": {"First": {"Type": "AWS::SQS::Queue", "Properties": {"QueueName": {"Ref": "Plain"}}}, "NAME": ` + c.resource + `}}`,
		} {
			check(t, os.WriteFile(filepath.Join(dir, file), []byte(strings.ReplaceAll(text, "NAME", p.name)), 0o600))
		}
		asm, err := assembly.Read(dir)
		check(t, err)
		plane, err := local.Open(t.Context(), local.Options{
			Dir: t.TempDir(), Account: p.account, WrapProvider: func(p provider.Provider) provider.Provider { return quoting{p} },
		})
		check(t, err)
		t.Cleanup(func() { check(t, plane.Close()) })
		values := map[string]map[string]string{asm.Stacks[0].ID: {"Plain": p.parameter, "Secret": p.secret}}
		id, err := plane.Submit(t.Context(), asm, asm.Stacks, run.Submission{Command: runlog.CommandDeploy, Parameters: values})
		check(t, err)
		_, err = plane.Wait(t.Context(), id)
		check(t, err)
		events := timeline.New(id)
		check(t, events.Refresh(t.Context(), plane.Log()))
		root := p.shared(t, events).Causes[0]
		got := strings.Join([]string{root.Kind, root.Type, string(root.Action), root.Code}, " ")
		if !strings.HasPrefix(got, c.want) || root.Code == "" || (len(root.Requests) > 0) != (c.resource == queue) {
			t.Errorf("got the root cause %+v, want %s", root, c.want)
		}
	}
}
