package run_test

import (
	"context"
	"maps"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/aws/requestlog"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func unknownError(until int) script {
	return script{fails: refuses(until, provider.KindInvalid, "InvalidParameterValueException", "words that nobody knows")}
}

// withReader returns an app in which Reader is in a stack that depends on, or is nested in, the stack of the resource Other.
var withReader = map[string]func(w *world, other, reader object) app{
	"a dependent stack": func(_ *world, other, reader object) app {
		return app{command: runlog.CommandDeploy, stacks: []appStack{
			{name: "Data", template: one("Other", other)},
			{name: "Between", template: one("Idle", topic(object{})), dependsOn: []string{"Data"}},
			{name: "Web", template: one("Reader", reader), dependsOn: []string{"Between"}},
		}}
	},
	"a nested stack": func(w *world, other, reader object) app {
		kid, nested := w.nesting(one("Reader", reader), nil, nil)
		parent := resources(object{"Other": other, "Kid": with(kid, object{"DependsOn": "Other"})})
		return app{command: runlog.CommandDeploy, stacks: []appStack{{name: "App", template: parent, nested: nested}}}
	},
}

func TestAnUnknownErrorIsRetriedOnlyIfAnotherStackHasWritten(t *testing.T) {
	for name, appOf := range withReader {
		for other, want := range map[string]int{"unchanged": 1, "changed": 3} {
			w := newWorld(t, name, other)
			w.finish(w.submitApp(appOf(w, showing("unchanged"), showing("1"))))
			w.cloud.script("update Reader", unknownError(3))
			h := w.finish(w.submitApp(appOf(w, showing(other), showing("2"))))
			sent := 0
			for _, c := range w.cloud.steps("update Reader") {
				if c.properties["DisplayName"] == "2" {
					sent++
				}
			}
			if sent != want || (h.Result == runlog.ResultSucceeded) != (want > 1) {
				t.Errorf("%s, and the other is %s: %s after %d requests, want %d", name, other, h.Result, sent, want)
			}
		}
	}
}

func TestARecognizedPropagationErrorIsRetriedWithoutAKnownWrite(t *testing.T) {
	w := newWorld(t)
	w.cloud.script("create A", script{fails: refuses(4, provider.KindPropagation, "ValidationException", "Unable to assume IAM role")})
	w.succeeded(w.deploy(one("A", topic(object{}))))
}

func TestEveryWriteOfAPolicyInTheRunIsAReasonToRetry(t *testing.T) {
	policy := typed("IAM::Policy", object{"PolicyName": "p", "Roles": []any{"old"}, "PolicyDocument": object{}})
	for name, c := range map[string]struct {
		other object
		takes time.Duration
		want  int
	}{
		"a policy in the same wave":         {policy, 0, 3},
		"a policy that is still in flight":  {policy, time.Minute, 3},
		"a policy that waits for the topic": {with(maps.Clone(policy), object{"DependsOn": "A"}), 0, 1},
		"another kind of resource":          {topic(object{}), 0, 1},
	} {
		w := newWorld(t, name)
		w.cloud.script("create A", unknownError(3))
		w.cloud.script("create Other", script{takes: c.takes})
		w.deploy(resources(object{"A": topic(object{}), "Other": c.other}))
		equal(w, c.want, len(w.cloud.steps("create A")), "it was tried %d times")
	}
}

func TestAnOperationIsNoReasonToRetryItself(t *testing.T) {
	w := newWorld(t)
	w.cloud.script("create R", unknownError(3))
	w.failed(w.deploy(one("R", role(assumed("lambda.amazonaws.com")))), calls("create R"))
}

func TestADenialIsRetriedIfItNamesARoleThatTheServiceWasGiven(t *testing.T) {
	for denied, want := range map[string]int{"service": 3, "deployer": 1} {
		w := newWorld(t, denied)
		message := "User: arn:aws:sts::" + account + ":assumed-role/" + denied + "/s is not authorized to perform: s3:GetObject because no identity-based policy allows it"
		w.cloud.script("create A", script{fails: refuses(3, provider.KindAccessDenied, "AccessDenied", message)})
		w.deploy(one("A", topic(object{"DisplayName": "arn:aws:iam::" + account + ":role/path/service"})))
		equal(w, want, len(w.cloud.steps("create A")), "it was tried %d times")
	}
}

func TestTheHandlersOfTheCDKAreRetriedAfterANewPolicy(t *testing.T) {
	queuePolicy := typed("SQS::QueuePolicy", object{"Queues": []any{"q"}, "PolicyDocument": object{}})
	role := typed("IAM::Role", object{"AssumeRolePolicyDocument": object{}})
	permission := typed("Lambda::Permission", object{"FunctionName": "f", "Action": "lambda:InvokeFunction", "Principal": "s3.amazonaws.com"})
	for _, c := range []struct {
		typeName, code string
		after          object
		want           int
	}{
		{"Custom::CDKBucketDeployment", provider.CodeHandlerFailed, role, 3},
		{"Custom::S3BucketNotifications", provider.CodeHandlerFailed, queuePolicy, 3},
		{"Custom::S3BucketNotifications", provider.CodeHandlerFailed, permission, 3},
		{"Custom::LogRetention", provider.CodeHandlerCrashed, role, 3},
		{"Custom::LogRetention", "InvalidResponse", role, 1},
		{"Custom::CDKBucketDeployment", provider.CodeHandlerFailed, topic(object{}), 1},
		{"Custom::AWS", provider.CodeHandlerFailed, role, 1},
	} {
		w := newWorld(t)
		w.cloud.script("create Handled", script{fails: refuses(3, provider.KindFailed, c.code, "returned non-zero exit status 1")})
		handled := object{"Type": c.typeName, "DependsOn": "New", "Properties": object{"ServiceToken": "arn:aws:lambda:" + region + ":" + account + ":function:f"}}
		w.deploy(resources(object{"New": c.after, "Handled": handled}))
		if got := len(w.cloud.steps("create Handled")); got != c.want {
			t.Errorf("%s of %s after a new %s: got %d requests, want %d", c.code, c.typeName, c.after["Type"], got, c.want)
		}
	}
}

func TestAQuotaFailsAtOnceAndSaysWhereToRaiseIt(t *testing.T) {
	w := newWorld(t)
	w.cloud.script("create Reader", script{fails: refuses(never, provider.KindFailed, "LimitExceededException", "You have too many.")})
	h := w.failed(w.deploy(pair()))
	equal(t, 1, len(w.cloud.steps("create Reader")), "it was tried %d times")
	const link = "console.aws.amazon.com/servicequotas/home/services/sqs/quotas"
	if got := w.events(h.RunID, runlog.OpFail)[0].Error.Message; !strings.HasSuffix(got, link) {
		t.Errorf("got %q, want a link to %s", got, link)
	}
}

func TestAFailureKeepsTheRequestsOfAllItsInvocations(t *testing.T) {
	w := newWorld(t)
	w.cloud.script("create Reader", script{takes: time.Hour, remnant: true, fails: refuses(never, provider.KindFailed, "BadTag", "")})
	w.cloud.around = func(ctx context.Context, verb string, _ provider.Request, do try) (provider.Progress, error) {
		requestlog.Recorder{}.Record(ctx, "SQS", verb, "", time.Now(), &http.Response{StatusCode: http.StatusOK})
		requestlog.Recorder{}.Record(ctx, "SQS", "Tag", "BadTag", time.Now(), &http.Response{StatusCode: http.StatusBadRequest})
		return do()
	}
	h := w.failed(w.deploy(pair()))
	failure := w.events(h.RunID, runlog.OpFail)[0]
	if failure.Wave < 3 {
		t.Fatalf("the operation has failed in wave %d, want it to outlast its first invocation", failure.Wave)
	}
	var calls []string
	for _, r := range failure.Requests {
		calls = append(calls, r.Operation)
	}
	if got := strings.Join(calls, " "); got != "create Tag" || failure.Error.Call != "SQS Tag" {
		t.Errorf("got the requests %q and the call %q, want those up to the failure", got, failure.Error.Call)
	}
	if op := must(w.log.Op(t.Context(), h.RunID, "New"))(w); op.Requests != nil {
		t.Errorf("an operation that has succeeded keeps %v", op.Requests)
	}
}
