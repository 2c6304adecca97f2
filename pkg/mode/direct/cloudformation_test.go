package direct

import (
	"bytes"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
)

// cloudFormationWrites returns the operations of CloudFormation, other than reads, that f calls.
func (l *laptop) cloudFormationWrites(f func()) (writes []string) {
	l.mu.Lock()
	l.fault = func(_ int, r *http.Request) answer {
		if !signedFor(r, "cloudformation") {
			return nil
		}
		body, _ := io.ReadAll(r.Body) // It is in memory.
		r.Body = io.NopCloser(bytes.NewReader(body))
		form, _ := url.ParseQuery(string(body)) // A request without an action counts as a write.
		action := form.Get("Action")
		if !slices.ContainsFunc([]string{"Describe", "Get", "List"}, func(verb string) bool { return strings.HasPrefix(action, verb) }) {
			writes = append(writes, action)
		}
		return nil
	}
	l.mu.Unlock()
	f()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.fault = nil
	return writes
}

// The Hooks of CloudFormation check change sets and stack operations, so the README warns that they don't see a deploy.
func TestADeployStartsNoStackOperationAndOnlyAMacroNeedsAChangeSet(t *testing.T) {
	onLaptop(t, []string{"A a 1", "B b 1"}, func(l *laptop) {
		writes := l.cloudFormationWrites(func() {
			l.must(l.deploy("New", "C c 1"))
			l.must(l.deploy("App", "A a 2"))
		})
		l.want(0, "a 2", "c 1")
		if len(writes) > 0 {
			l.Errorf("a create, an update and a delete have called %q of CloudFormation, want only reads", writes)
		}

		writes = l.cloudFormationWrites(func() { l.must(l.deployStacks(withStream(`"a"`, `"3"`, `"Transform": "Macro",`))) })
		l.want(0, "a 3", "c 1")
		if !slices.Contains(writes, "CreateChangeSet") || slices.Contains(writes, "ExecuteChangeSet") {
			l.Errorf("a deploy with a macro has called %q of CloudFormation, want a change set that is not executed", writes)
		}
	})
}
