//go:build emulators

package endtoend

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/calls"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
	install "github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
)

// callsVariable is the environment variable that sets an output directory. The tests write two files there: "calls.jsonl" lists the Lambda
// functions' AWS calls, and "unused" lists the permissions that the functions never used.
const callsVariable = "SLIPWAY_TEST_CALLS"

// recordedCalls collects the AWS calls of the installed functions and the policies of the functions' roles. Calls are keyed by their JSON encoding,
// and policies by the function's short name.
var recordedCalls struct {
	mu       sync.Mutex
	calls    map[string]calls.Recorded
	policies map[string][]iampolicy.Document
}

func TestMain(m *testing.M) {
	code := m.Run()
	if dir := os.Getenv(callsVariable); dir != "" && len(recordedCalls.calls) > 0 {
		if err := report(dir); err != nil {
			fmt.Fprintln(os.Stderr, err)
			code = 1
		}
	}
	os.Exit(code)
}

// policies returns the IAM policies of the control plane's Lambda functions. It reads them from the state of the control plane's stack.
func (w *world) policies() map[string][]iampolicy.Document {
	w.Helper()
	rec := w.stackState(install.StackName(w.prefix))
	if rec == nil {
		w.Fatal("the control plane has no record")
	}
	roles := map[string][]iampolicy.Document{}
	for _, r := range rec.Resources {
		if r.ResourceType != "AWS::IAM::Role" {
			continue
		}
		list, _ := r.Properties["Policies"].([]any)
		for _, p := range list {
			one, _ := p.(map[string]any)
			text, err := json.Marshal(one["PolicyDocument"])
			if err != nil {
				w.Fatal(err)
			}
			d, err := iampolicy.Parse(text)
			if err != nil {
				w.Fatal(err)
			}
			roles[r.PhysicalID] = append(roles[r.PhysicalID], d)
		}
	}
	out := map[string][]iampolicy.Document{}
	for _, r := range rec.Resources {
		if part, own := strings.CutPrefix(r.PhysicalID, w.prefix+"-"); own && r.ResourceType == "AWS::Lambda::Function" {
			role, _ := r.Properties["Role"].(string)
			out[part] = roles[role[strings.LastIndexByte(role, '/')+1:]]
			if len(out[part]) == 0 {
				w.Fatalf("function %s has the role %q, which has no policies", r.PhysicalID, role)
			}
		}
	}
	return out
}

// withRequestContext returns c extended with the condition keys that every request has.
func withRequestContext(c iampolicy.Call) iampolicy.Call {
	out := iampolicy.Call{Action: c.Action, Resource: c.Resource, Context: map[string][]string{"aws:SecureTransport": {"true"}}}
	maps.Copy(out.Context, c.Context)
	return out
}

// checkCallsAgainstPolicies fails the test for each recorded call that the function's own role does not allow, or whose required permissions are
// unknown.
func (w *world) checkCallsAgainstPolicies() {
	w.Helper()
	recordedCalls.mu.Lock()
	defer recordedCalls.mu.Unlock()
	refused := map[string]bool{}
	for _, c := range w.bridgeLog().Calls {
		part, own := strings.CutPrefix(c.Function, w.prefix+"-")
		documents := recordedCalls.policies[part]
		switch {
		case !own || c.Assumed:
			continue
		case documents == nil:
			refused[part+" is not of the template"] = true
			continue
		case c.Unread != "":
			refused[fmt.Sprintf("%s calls %s of %s under its own role: %s", part, c.Operation, c.Service, c.Unread)] = true
		}
		for _, need := range c.Needs {
			d, err := iampolicy.Evaluate(withRequestContext(need), documents...)
			if err != nil {
				w.Fatal(err)
			}
			// A principal that is listed in a role's trust policy needs no permission of its own to assume the role. So accept any STS call
			// that succeeded. The test proxy has already checked such a call against the trust policy.
			trusted := strings.HasPrefix(need.Action, "sts:") && c.Status == http.StatusOK
			if !d.Allowed && !trusted {
				refused[fmt.Sprintf("%s may not %s on %s %v, and does", part, need.Action, need.Resource, need.Context)] = true
			}
			recorded := calls.Recorded{Principal: part, Call: calls.General(need)}
			text, err := json.Marshal(recorded)
			if err != nil {
				w.Fatal(err)
			}
			recordedCalls.calls[string(text)] = recorded
		}
	}
	for _, text := range slices.Sorted(maps.Keys(refused)) {
		w.Error(text)
	}
}

// called reports whether the given Lambda function, such as "planner", has made an AWS call under its own role.
func called(part string) bool {
	recordedCalls.mu.Lock()
	defer recordedCalls.mu.Unlock()
	for _, c := range recordedCalls.calls {
		if c.Principal == part {
			return true
		}
	}
	return false
}

// report writes the recorded calls and the unused permissions.
func report(dir string) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	var list []calls.Recorded
	for _, text := range slices.Sorted(maps.Keys(recordedCalls.calls)) {
		list = append(list, recordedCalls.calls[text])
	}
	f, err := os.Create(filepath.Join(dir, "calls.jsonl"))
	if err == nil {
		err = calls.Write(f, list)
	}
	if err == nil {
		err = f.Close()
	}
	if err != nil {
		return err
	}
	var unused strings.Builder
	for _, part := range slices.Sorted(maps.Keys(recordedCalls.policies)) {
		for _, action := range unusedActions(recordedCalls.policies[part], part, list) {
			fmt.Fprintf(&unused, "%s\t%s\n", part, action)
		}
	}
	return os.WriteFile(filepath.Join(dir, "unused"), []byte(unused.String()), 0o644)
}

// unusedActions returns the actions that the policies allow and that were never called.
func unusedActions(documents []iampolicy.Document, part string, list []calls.Recorded) []string {
	unused := map[string]bool{}
	for _, d := range documents {
		for _, s := range d.Statement {
			for _, action := range s.Action {
				used := slices.ContainsFunc(list, func(c calls.Recorded) bool {
					return c.Principal == part && iampolicy.Matches(strings.ToLower(action), strings.ToLower(c.Action))
				})
				if s.Effect == "Allow" && !used {
					unused[action] = true
				}
			}
		}
	}
	return slices.Sorted(maps.Keys(unused))
}
