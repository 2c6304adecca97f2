//go:build emulators

package everyday

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation/types"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/sqs"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/emulators/faultproxy"
	"github.com/slipway-cdk/slipway/internal/testsupport/shapes"
	"github.com/slipway-cdk/slipway/internal/testsupport/slow"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
)

// createStack deploys a template with MiniStack's CloudFormation.
func (a *account) createStack(name, body string, parameters ...types.Parameter) error {
	ctx := a.t.Context()
	client := cloudformation.NewFromConfig(a.plain)
	must(a.s3().PutObject(ctx, &s3.PutObjectInput{Bucket: new("foreign-" + a.id), Key: &name, Body: strings.NewReader(body)}))
	_, err := client.CreateStack(ctx, &cloudformation.CreateStackInput{
		StackName: &name, TemplateURL: new(a.emulator + "/foreign-" + a.id + "/" + name), Parameters: parameters,
		Capabilities: []types.Capability{"CAPABILITY_NAMED_IAM", "CAPABILITY_AUTO_EXPAND"}, DisableRollback: new(true),
	})
	for ; err == nil; time.Sleep(100 * time.Millisecond) {
		s := must(client.DescribeStacks(ctx, &cloudformation.DescribeStacksInput{StackName: &name})).Stacks[0]
		if s.StackStatus == types.StackStatusCreateComplete {
			return nil
		}
		if s.StackStatus != types.StackStatusCreateInProgress {
			err = fmt.Errorf("%s: %s", s.StackStatus, aws.ToString(s.StackStatusReason))
		}
	}
	return err
}

// responseHook is a hook that can delay a response or change its body.
type responseHook func(c slow.Call, body string) string

// check runs migrate --check through a proxy. The proxy fails the test if a call is a write, is not allowed by ReadOnlyAccess, or accesses
// the state bucket.
func (a *account) check(t *testing.T, arguments string, tamper responseHook) outcome {
	t.Helper()
	emulator := httputil.NewSingleHostReverseProxy(must(url.Parse(a.emulator)))
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		c := slow.Read(r)
		if denied := firstDenied(readOnlyAccess(), authorizations(a.id, r, c)); denied != "" || c.Writes() || strings.Contains(r.URL.Path, "cdkd-state") {
			t.Errorf("the check calls %s %s, want only reads that ReadOnlyAccess allows", c, denied)
			faultproxy.Deny(w, r, c.Body, denied)
			return
		}
		answer := httptest.NewRecorder()
		emulator.ServeHTTP(answer, r)
		a.logf("%s %d\n\t%.500q\n\t%.4000q", c, answer.Code, c.Body, answer.Body)
		maps.Copy(w.Header(), answer.Header())
		w.Header().Del("Content-Length")
		w.WriteHeader(answer.Code)
		fmt.Fprint(w, tamper(c, answer.Body.String()))
	}))
	defer proxy.Close()
	o := terminal{&account{id: a.id, dir: a.dir, emulator: proxy.URL}}.slipway(t, "migrate --check "+arguments)
	a.logf("%s%s", o.stderr, o.stdout)
	return o
}

func untouched(_ slow.Call, body string) string { return body }

func (o outcome) checked(t *testing.T) tasks.CheckedStack {
	t.Helper()
	var document views.MigrationCheckDocument
	if err := json.Unmarshal([]byte(o.stdout), &document); err != nil || len(document.Stacks) != 1 {
		t.Fatalf("got this output, want the report of one stack:\n%s%s", o.stderr, o.stdout)
	}
	if err := shapes.CheckPrinted("check", []byte(o.stdout)); err != nil {
		t.Error(err)
	}
	return document.Stacks[0]
}

// markedTemplate is a template in which every user-chosen name and value contains "marker" or 777, so a test can search output for them.
const markedTemplate = `{
	"Parameters": {"MarkerWord": {"Type": "String", "NoEcho": true}},
	"Resources": {
		"MarkerQueue": {"Type": "AWS::SQS::Queue", "Properties": {"QueueName": "marker-jobs", "VisibilityTimeout": 777,
			"RedrivePolicy": {"deadLetterTargetArn": {"Fn::GetAtt": ["MarkerDead", "Arn"]}, "maxReceiveCount": 777}}},
		"MarkerDead": {"Type": "AWS::SQS::Queue", "Properties": {"QueueName": "marker-dead"}},
		"MarkerValue": {"Type": "AWS::SSM::Parameter", "Properties": {"Name": "marker-value", "Type": "String", "Value": {"Ref": "MarkerWord"}}}},
	"Outputs": {"MarkerName": {"Value": {"Fn::Select": [4, {"Fn::Split": ["/", {"Ref": "MarkerQueue"}]}]}},
		"MarkerArn": {"Value": {"Fn::GetAtt": ["MarkerDead", "Arn"]}, "Export": {"Name": "marker-export"}}}}`

func TestTheCheckOfAMigration(t *testing.T) {
	a := newAccount(t, newEmulators(t).url(t, "ministack"))
	const importer = `{"Resources": {"Copy": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": {"Fn::ImportValue": "marker-export"}}}}}`
	word := types.Parameter{ParameterKey: new("MarkerWord"), ParameterValue: new("marker-hush")}
	if err := errors.Join(a.createStack("marker", markedTemplate, word), a.createStack("marker-user", importer)); err != nil {
		t.Fatal(err)
	}
	protect := &cloudformation.UpdateTerminationProtectionInput{StackName: new("marker"), EnableTerminationProtection: new(true)}
	must(cloudformation.NewFromConfig(a.plain).UpdateTerminationProtection(t.Context(), protect))
	finds := func(t *testing.T, tamper responseHook, want ...string) {
		t.Helper()
		o := a.check(t, "marker --json --share report.json", tamper)
		var got []string
		for _, f := range o.checked(t).Findings {
			if f.Kind != tasks.FoundStep {
				got = append(got, texts.JoinNonEmpty(" ", f.Kind, f.Resource, f.Path))
			}
		}
		if !slices.Equal(got, want) || o.code != 1 || strings.Contains(o.stdout, "hush") {
			t.Errorf("got %q and exit code %d, want %q, 1 and no secret:\n%s", got, o.code, want, o.stdout)
		}
		shared := string(must(os.ReadFile(filepath.Join(a.dir, "report.json"))))
		if regexp.MustCompile(`(?i)marker|777|`+a.id+"|"+region).MatchString(shared) || !strings.Contains(shared, "AWS::SQS::Queue") {
			t.Errorf("got this report to share, want types and no marker:\n%s", shared)
		}
	}
	planting := func(operation, right, wrong string) responseHook {
		return func(c slow.Call, body string) string {
			if c.Operation != operation {
				return body
			}
			return regexp.MustCompile(right).ReplaceAllString(body, wrong)
		}
	}
	t.Run("protected stacks with an export in use are ready", func(t *testing.T) {
		said := a.check(t, "", untouched).mustSucceed(t).stdout
		for _, want := range []string{"marker: ready", "marker-user: ready", "against termination", "Migrate marker-user first", "NoEcho parameter MarkerWord"} {
			if !strings.Contains(said, want) {
				t.Errorf("got this output, want %q:\n%s", want, said)
			}
		}
	})
	t.Run("a wrong Ref", func(t *testing.T) {
		finds(t, planting("ListStackResources", `http[^<]*/marker-jobs`, "marker-jobs"), "ref MarkerQueue")
	})
	t.Run("a wrong attribute", func(t *testing.T) {
		finds(t, planting("GetQueueAttributes", `("QueueArn":\s*"arn:aws):`, "$1-cn:"), "property MarkerQueue RedrivePolicy.deadLetterTargetArn", "output MarkerArn")
	})
	t.Run("a queue that was changed outside", func(t *testing.T) {
		client := sqs.NewFromConfig(a.plain)
		queue := must(client.GetQueueUrl(t.Context(), &sqs.GetQueueUrlInput{QueueName: new("marker-jobs")})).QueueUrl
		must(client.SetQueueAttributes(t.Context(), &sqs.SetQueueAttributesInput{QueueUrl: queue, Attributes: map[string]string{"VisibilityTimeout": "1777", "RedrivePolicy": ""}}))
		finds(t, untouched, "property MarkerQueue VisibilityTimeout", "property MarkerQueue RedrivePolicy")
	})
}

// TestTheCheckOfALargeStack runs `migrate --check` on a stack of 500 resources, in dependency chains of five. Each AWS call takes 100 ms,
// and the goal for the whole check is 30 s.
func TestTheCheckOfALargeStack(t *testing.T) {
	a := newAccount(t, newEmulators(t).url(t, "ministack"))
	resources := object{}
	for i := range 500 {
		r := object{"Type": "AWS::SQS::Queue"}
		if i >= 100 {
			r = object{"Type": "AWS::SSM::Parameter", "Properties": object{"Type": "String", "Value": object{"Ref": fmt.Sprint("R", i-100)}}}
		}
		resources[fmt.Sprint("R", i)] = r
	}
	if err := a.createStack("large", string(must(json.Marshal(object{"Resources": resources})))); err != nil {
		t.Fatal(err)
	}
	// Measure the longest sequence of calls that ran one after another. Unlike elapsed time, its length does not depend on the machine's
	// load. A call's depth is its position in such a sequence: one more than the highest depth among the calls that ended before it
	// started.
	var mu sync.Mutex
	var deepest int
	began := time.Now()
	checked := a.check(t, "large --json", func(_ slow.Call, body string) string {
		mu.Lock()
		depth := deepest + 1
		mu.Unlock()
		time.Sleep(100 * time.Millisecond)
		mu.Lock()
		defer mu.Unlock()
		deepest = max(deepest, depth)
		return body
	}).mustSucceed(t).checked(t)
	t.Logf("%s, %d round trips in a row", time.Since(began), deepest)
	if checked.Compared.Refs != 500 || deepest > 300 {
		t.Errorf("compared %d resources in %d round trips, want 500 in at most 300", checked.Compared.Refs, deepest)
	}
}
