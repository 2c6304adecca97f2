package diagnosis

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/slipway-cdk/slipway/internal/testsupport/golden"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/mode/local"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/report/timeline"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const manifest = `{"version": "48.0.0", "artifacts": {"Shop": {
	"type": "aws:cloudformation:stack", "environment": "aws://unknown-account/unknown-region", "properties": {"templateFile": "shop.json"},
	"metadata": {
		"/Shop/Jobs/Resource": [{"type": "aws:cdk:logicalId", "data": "Jobs1"}, {"type": "aws:cdk:creationStack", "data": ["new Shop (/ci/lib/shop.ts:12:5)"]}],
		"/Shop/In.NestedStack/In.NestedStackResource": [{"type": "aws:cdk:logicalId", "data": "In"}],
		"/Shop/In/Jobs/Resource": [{"type": "aws:cdk:logicalId", "data": "Jobs1", "trace": ["new In (/ci/lib/shop.ts:40:5)"]}]}}}}`

// These are the resources that the test cases deploy. Jobs1 is the resource that fails.
const (
	queue          = `"First": {"Type": "AWS::SNS::Topic"}, "Jobs1": {"Type": "AWS::SQS::Queue", "DependsOn": "First"}, "Last": {"Type": "AWS::SNS::Topic", "DependsOn": "Jobs1"}`
	sameNameQueues = `"First": {"Type": "AWS::SQS::Queue", "Properties": {"QueueName": "jobs"}}, "Jobs1": {"Type": "AWS::SQS::Queue", "Properties": {"QueueName": {"Fn::GetAtt": ["First", "QueueName"]}}}`
	nested         = `"In": {"Type": "AWS::CloudFormation::Stack", "Metadata": {"aws:asset:path": "in.json"}, "Properties": {"TemplateURL": "https://s3.amazonaws.com/b/in.json"}}`
	custom         = `"Role": {"Type": "AWS::IAM::Role", "Properties": {"AssumeRolePolicyDocument": {}}},
		"Fn": {"Type": "AWS::Lambda::Function", "Properties": {"FunctionName": "seed", "Role": {"Fn::GetAtt": ["Role", "Arn"]}, "Runtime": "nodejs22.x", "Handler": "index.h", "Code": {"ZipFile": "1"}}},
		"Jobs1": {"Type": "Custom::Seed", "Properties": {"ServiceToken": {"Fn::GetAtt": ["Fn", "Arn"]}}}`
	denied = "User: arn:aws:sts::111122223333:assumed-role/deployer/s is not authorized to perform: sqs:CreateQueue on resource: arn:aws:sqs:us-east-1:111122223333:jobs"
)

// failingProvider is a provider that makes operations on the resource Jobs1 fail, with errors that the simulated AWS never returns.
type failingProvider struct {
	provider.Provider
	create, delete *provider.Error
}

func (p failingProvider) Create(ctx context.Context, req provider.Request) (provider.Progress, error) {
	if req.LogicalID == "Jobs1" && p.create != nil {
		return provider.Progress{}, p.create
	}
	return p.Provider.Create(ctx, req)
}

func (p failingProvider) Delete(ctx context.Context, req provider.Request) (provider.Progress, error) {
	if req.LogicalID != "Last" && p.delete != nil {
		return provider.Progress{}, p.delete
	}
	return p.Provider.Delete(ctx, req)
}

func providerError(kind provider.Kind, code, message string) *provider.Error {
	return &provider.Error{Kind: kind, Code: code, Message: message}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// failed deploys the given resources and, if the deploy succeeds, destroys them. It returns the timeline of whichever run failed.
func failed(t *testing.T, resources string, aws failingProvider) *timeline.Timeline {
	ctx, dir := t.Context(), t.TempDir()
	for name, text := range map[string]string{"manifest.json": manifest, "shop.json": `{"Resources": {` + resources + `}}`, "in.json": `{"Resources": {` + sameNameQueues + `}}`} {
		check(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	asm, err := assembly.Read(dir)
	check(t, err)
	p, err := local.Open(ctx, local.Options{Dir: t.TempDir(), WrapProvider: func(p provider.Provider) provider.Provider { return failingProvider{p, aws.create, aws.delete} }})
	check(t, err)
	defer func() { check(t, p.Close()) }()
	for _, command := range []runlog.Command{runlog.CommandDeploy, runlog.CommandDestroy} {
		id, err := p.Submit(ctx, asm, asm.Stacks, run.Submission{Command: command})
		check(t, err)
		h, err := p.Wait(ctx, id)
		check(t, err)
		c := timeline.New(id)
		if h.Result != runlog.ResultSucceeded {
			check(t, c.Refresh(ctx, p.Log()))
			return c
		}
	}
	t.Fatal("nothing has failed")
	return nil
}

func TestFromAFailedRunToItsCause(t *testing.T) {
	inUse := providerError(provider.KindDependencyViolation, "DependencyViolation", "resource has a dependent object")
	var got strings.Builder
	for _, c := range []struct {
		kind, resources string
		aws             failingProvider
	}{
		{"permission", queue, failingProvider{create: providerError(provider.KindAccessDenied, "AccessDenied", denied)}},
		{"permission", queue, failingProvider{create: providerError(provider.KindFailed, "GeneralServiceException", denied+" with an explicit deny in a service control policy")}},
		{"credentials", queue, failingProvider{create: providerError(provider.KindAccessDenied, "ExpiredToken", "The security token included in the request is expired")}},
		{"name-taken", sameNameQueues, failingProvider{}},
		{"name-taken", nested, failingProvider{}},
		{"name-taken", sameNameQueues, failingProvider{delete: inUse}},
		{"quota", queue, failingProvider{create: providerError(provider.KindFailed, "ServiceLimitExceeded", "You have too many of them")}},
		{"unsupported", queue, failingProvider{create: providerError(provider.KindUnsupported, "TypeNotFoundException", "The type cannot be found.")}},
		{"timeout", queue, failingProvider{create: providerError(provider.KindTimeout, "NotStabilized", "Exceeded attempts to wait")}},
		{"handler", custom, failingProvider{create: providerError(provider.KindFailed, provider.CodeHandlerFailed, denied)}},
		{"handler-silent", custom, failingProvider{create: providerError(provider.KindTimeout, "NoResponse", "the handler has not responded")}},
		{"bad-value", queue, failingProvider{create: providerError(provider.KindInvalid, "InvalidAttributeValue", "Invalid value for the parameter Policy.")}},
		{"refused", `"Jobs1": {"Type": "AWS::SQS::Queue", "Properties": {"QueueNmae": "a"}}`, failingProvider{}},
		{"missing", queue, failingProvider{create: providerError(provider.KindNotFound, "NotFoundException", "Alias alias/jobs is not found.")}},
		{"in-use", queue, failingProvider{delete: inUse}},
		{"protected", queue, failingProvider{delete: providerError(provider.KindProtected, "ValidationException", "Resource cannot be deleted as it is currently protected against deletion.")}},
	} {
		report := Reader{Checkout: fstest.MapFS{"lib/shop.ts": {}}}.Diagnose(failed(t, c.resources, c.aws))
		root := report.Causes[0]
		if root.Kind != c.kind || root.LogicalID != "Jobs1" || root.Source == "" || c.aws.create != nil && !strings.Contains(root.ServiceError.Message, c.aws.create.Message) {
			t.Errorf("%s: the root cause is %+v", c.kind, root)
		}
		for _, cause := range report.Causes {
			fmt.Fprintf(&got, "%s: %s [%s %s]\n  %s\n", cause.Kind, cause.Summary, cause.ConstructPath, cause.Source, cause.Advice)
			for _, command := range cause.Commands {
				timeless, _, _ := strings.Cut(command, " --since")
				fmt.Fprintln(&got, "  $", timeless)
			}
		}
		fmt.Fprintf(&got, "%s %q\n\n", report.Status, report.Aftermath)
	}
	golden.Check(t, "testdata/causes.txt", got.String())
}

func TestARefusalThatNeedsConsentAdvisesNoPlainRepeat(t *testing.T) {
	c := timeline.New("r")
	c.Runs[0].Command = runlog.CommandDeploy
	c.Runs[0].Diagnostics = diag.Diagnostics{{Severity: diag.Error, Code: codes.DataLoss, Stack: "Data", Next: "Pass --allow-change."}}

	if got := (Reader{}).Diagnose(c).Causes[0].Commands; len(got) > 0 {
		t.Errorf("the commands are %q, want none", got)
	}
}

func TestFailuresComeBeforeOperationsThatAreBeingRetried(t *testing.T) {
	c := timeline.New("r")
	c.Runs[0].Ops = []*timeline.Op{
		{Status: timeline.Retrying, Start: 1, Error: &runlog.OpError{Kind: provider.KindThrottled, Code: "RequestLimitExceeded", Message: "Request limit exceeded."}},
		{Status: timeline.Failed, End: 2, Error: &runlog.OpError{Kind: provider.KindImmutable}},
	}
	got := Reader{}.Diagnose(c).Causes
	if len(got) != 2 || got[0].Kind != "immutable" || got[1].Kind != "throttled" || !got[1].Retrying || got[0].Commands[0] != "slipway runs watch r" {
		t.Errorf("got causes %+v, want an immutable one that suggests runs watch, then a throttled one that is being retried", got)
	}
}

func TestAnInterruptedRunIsDiagnosed(t *testing.T) {
	for want, end := range map[string]func(*timeline.Run){
		"cancelled [slipway deploy Shop]": func(r *timeline.Run) {
			r.Failure = &runlog.Failure{Code: codes.Cancelled, Summary: runlog.SummaryCancelled}
		},
		"interrupted [slipway deploy Shop]": func(r *timeline.Run) { r.Abandoned = true },
		"interrupted [slipway runs show 7]": func(r *timeline.Run) { r.Abandoned, r.Owner = true, "me by rollout 7" },
		"interrupted [slipway runs show r]": func(r *timeline.Run) { r.Abandoned, r.Command = true, runlog.CommandDestroy },
	} {
		c := timeline.New("r")
		c.Runs[0].Header = runlog.Header{RunID: "r", Root: "r", Command: runlog.CommandDeploy, Stack: addrs.StackRef{Name: "Shop~In"}}
		c.Runs[0].Ops = []*timeline.Op{{Status: timeline.Unfinished, Error: &runlog.OpError{Kind: provider.KindConflict}}}
		end(c.Runs[0])
		if root := (Reader{}).Diagnose(c).Causes[0]; fmt.Sprint(root.Kind, " ", root.Commands) != want {
			t.Errorf("%+v, want %s", root, want)
		}
	}
}

func TestSuggestedCommandsAreQuotedForTheShell(t *testing.T) {
	const name = "it's $(echo a) `echo b`; *~"
	out, err := exec.Command("sh", "-c", commandLine([]string{"printf", "%s", name})).Output()
	if err != nil || string(out) != name {
		t.Errorf("the shell printed %q with error %v, want %q", out, err, name)
	}
}

func TestTheCleanupAfterAFailureIsNotCountedAsSkipped(t *testing.T) {
	op := func(id, action string, status timeline.Status) *timeline.Op {
		return &timeline.Op{PlannedOp: runlog.PlannedOp{ID: id, Action: plan.Action(action)}, Name: id, Status: status}
	}
	r := &timeline.Run{Header: runlog.Header{Kind: runlog.KindStack, Result: runlog.ResultFailed}, Ops: []*timeline.Op{
		op("A", "replace", timeline.Failed), op("A.old", "delete", timeline.Skipped),
		op("B", "replace", timeline.Skipped), op("B.old", "delete", timeline.Skipped),
	}}
	if got, want := aftermath(r, "Shop"), "Shop: 0 done, 1 skipped."; got != want {
		t.Errorf("a stack: %q, want %q", got, want)
	}
	r.Kind, r.Ops[0].Action, r.Ops[2].Action = runlog.KindDeployment, "deploy", "deploy"
	if got, want := aftermath(r, "Shop"), "Skipped: B."; got != want {
		t.Errorf("a deployment: %q, want %q", got, want)
	}
}
