package command

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeplane"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
)

// meter counts the executions that are started. It can also delay the reads of states.
type meter struct {
	next       http.RoundTripper
	executions atomic.Int32
	delay      time.Duration
}

// RoundTrip implements http.RoundTripper.
func (m *meter) RoundTrip(r *http.Request) (*http.Response, error) {
	if strings.HasSuffix(r.Header.Get("X-Amz-Target"), ".StartExecution") {
		m.executions.Add(1)
	}
	if strings.HasSuffix(r.URL.Path, "/state.json") {
		time.Sleep(m.delay)
	}
	return m.next.RoundTrip(r)
}

const (
	manyStacks = 30
	// namedStack is a template whose output is the name of its stack and its region.
	namedStack = `{"Resources": {"Events": {"Type": "AWS::Kinesis::Stream"}},
		"Outputs": {"Where": {"Value": {"Fn::Sub": "${AWS::StackName} in ${AWS::Region}"}}}}`
)

// withStacks deploys an app of the given stacks, and adds the stack Later, which is not deployed. It then runs a test.
func withStacks(t *testing.T, mode string, stacks []testfiles.Stack, test func(hangingShop, *meter)) {
	// The command logs asks STS who the user is.
	identity := httptest.NewServer(fakeaws.New())
	identity.Config.SetKeepAlivesEnabled(false) // An open connection would stop the virtual time.
	defer identity.Close()
	for name, value := range map[string]string{
		"AWS_ENDPOINT_URL": identity.URL, "AWS_ENDPOINT_URL_STS": identity.URL, "AWS_ACCESS_KEY_ID": fakeaws.Account, "AWS_SECRET_ACCESS_KEY": "test",
		"AWS_PROFILE": "", "AWS_EC2_METADATA_DISABLED": "true",
	} {
		t.Setenv(name, value)
	}

	inIncident(t, mode, "", func(in hangingShop) {
		in.stall(false)
		m := &meter{next: in.cloud}
		in.perimeter.next = m
		testfiles.Write(in, "app", "named.json", namedStack)
		testfiles.Write(in, "app", "parent.json", `{"Resources": {"Inner": {"Type": "AWS::CloudFormation::Stack",
			"Metadata": {"aws:asset:path": "named.json"}, "Properties": {"TemplateURL": "https://example.com/named.json"}}}}`)
		testfiles.Write(in, "app", "manifest.json", testfiles.Manifest(append(stacks, testfiles.Stack{ID: "Later", Template: "named.json"})...))
		testfiles.Write(in, ".", "cdk.json", `{"app": "app"}`)
		in.run(ExitDone, "deploy S* --yes")

		m.executions.Store(0)
		test(in, m)
	})
}

func numberedStacks(n int, template string) (stacks []testfiles.Stack) {
	for i := range n {
		stacks = append(stacks, testfiles.Stack{ID: fmt.Sprint("S", i), Template: template})
	}
	return stacks
}

func (m *meter) expectExecutions(in hangingShop, line string, want int32) {
	in.Helper()
	if got := m.executions.Swap(0); got != want {
		in.Errorf("%s has started %d executions, want %d", line, got, want)
	}
}

func TestACommandThatReadsManyStacksStartsOneExecution(t *testing.T) {
	withStacks(t, "", numberedStacks(manyStacks, "named.json"), func(in hangingShop, m *meter) {
		for line, want := range map[string]string{
			"outputs": "S29 in us-east-1", "logs": "not deployed: Later", "drift --all": "S29",
		} {
			in.run(ExitDone, line).Has(want)
			m.expectExecutions(in, line, 1)
		}
	})
}

func TestLogsStartsOneExecutionForEachLevelOfNesting(t *testing.T) {
	withStacks(t, "", numberedStacks(3, "parent.json"), func(in hangingShop, m *meter) {
		in.run(ExitDone, "logs")
		m.expectExecutions(in, "logs", 2)

		in.run(ExitDone, "outputs S*~Inner").Has("S0~Inner", "S2~Inner")
		m.expectExecutions(in, "outputs", 1)
	})
}

func TestTheStatesOfManyStacksAreReadConcurrently(t *testing.T) {
	for name, mode := range map[string]string{"direct": directMode, "control plane": ""} {
		t.Run(name, func(t *testing.T) {
			withStacks(t, mode, numberedStacks(manyStacks, "named.json"), func(in hangingShop, m *meter) {
				m.delay = 10 * time.Second // A command must end within a minute.

				in.run(ExitDone, "outputs").Has("S0 in us-east-1", "S29 in us-east-1", "not deployed: Later")
				in.run(ExitDone, "logs").Has("not deployed: Later")
			})
		})
	}
}

func TestOneRunReadsStacksOfOneNameInSeveralRegions(t *testing.T) {
	twins := []testfiles.Stack{
		{ID: "S1", Name: "Web", Template: "named.json", Region: "us-east-1"}, {ID: "S2", Name: "Web", Template: "named.json", Region: "eu-west-1"},
	}
	withStacks(t, "", twins, func(in hangingShop, m *meter) {
		in.run(ExitDone, "outputs").Has("Web in us-east-1", "Web in eu-west-1")
		m.expectExecutions(in, "outputs", 1)
	})
}

func TestOutputsShowsNothingOfAStackThatTheCallerMayNotRead(t *testing.T) {
	withStacks(t, "", numberedStacks(2, "named.json"), func(in hangingShop, _ *meter) {
		in.cloud.With(func(c *fakeaws.Contents) {
			c.Buckets[fakeplane.StateBucket][layout.PolicyKey] = fakeaws.NewObject([]byte(`{"version": 1, "rules": [
				{"principals": ["*"], "stacks": ["S0", "Later"], "commands": ["state-pull"]}]}`))
		})
		time.Sleep(time.Minute) // The control plane caches its policy.

		in.run(ExitFailed, "outputs").Has("S1").Lacks("S1 in us-east-1")
	})
}

func TestLogsAnnouncesALongWaitForTheFirstEvent(t *testing.T) {
	for name, c := range map[string]struct {
		groups int
		quiet  bool
		want   string
	}{
		"many groups":  {groups: 60, want: "Reading 60 log groups takes 12s"},
		"a few groups": {groups: 3},
		"with --quiet": {groups: 60, quiet: true},
	} {
		t.Run(name, func(t *testing.T) {
			var stderr strings.Builder
			streams := &views.Streams{Err: views.Stream{Writer: &stderr}}
			streams.Quiet = c.quiet

			announceReading(streams, c.groups)

			if got, _, _ := strings.Cut(stderr.String(), " within"); got != c.want {
				t.Errorf("it prints %q, want %q", got, c.want)
			}
		})
	}
}

func TestTheListOfRunsNamesAStackAfterItsDependencies(t *testing.T) {
	var chain []testfiles.Stack
	var earlier []string
	for _, id := range []string{"S2", "S4", "S1", "S3"} {
		chain = append(chain, testfiles.Stack{ID: id, Template: "named.json", DependsOn: earlier})
		earlier = []string{id}
	}

	for name, mode := range map[string]string{"direct": directMode, "control plane": ""} {
		t.Run(name, func(t *testing.T) {
			withStacks(t, mode, chain, func(in hangingShop, _ *meter) {
				listed := strings.Join(strings.Fields(in.run(ExitDone, "runs list --json").Text), "")

				if !strings.Contains(listed, `["S2","S4","S1","S3"]`) {
					t.Errorf("the stacks are in another order: %s", listed)
				}
			})
		})
	}
}
