//go:build emulators

package everyday

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
)

// TestAThrottledDriftCheckReadsEveryResource checks 30 stacks of log groups, whose reads have a low rate limit.
func TestAThrottledDriftCheckReadsEveryResource(t *testing.T) {
	const stacks, each = 30, 6
	var groups []string
	for i := range each {
		groups = append(groups, fmt.Sprintf(`"Logs%d": {"Type": "AWS::Logs::LogGroup"}`, i))
	}
	files := map[string]string{}
	var app []testfiles.Stack
	for i := range stacks {
		app = append(app, testfiles.Stack{ID: fmt.Sprint("S", i)})
		files[app[i].ID+".json"] = `{"Resources": {` + strings.Join(groups, ",") + `}}`
	}
	files["manifest.json"] = testfiles.Manifest(app...)

	a := newAccount(t, newEmulators(t).url(t, "ministack"))
	if deploy := a.slipway("deploy --all --yes --direct --app " + testfiles.Dir(t, files)); deploy.code != 0 {
		t.Fatalf("the deploy has failed: %s", deploy.summary())
	}

	throttled := a.slow.Throttled()
	began := a.clock.Now()
	check := a.slipway("drift --all --direct --json")
	throttled = a.slow.Throttled() - throttled
	t.Logf("the check took %s, with %d throttled requests:\n%s", a.clock.Now().Sub(began), throttled, check.stderr)

	if throttled == 0 {
		t.Error("no request was throttled")
	}
	if !strings.Contains(check.stderr, fmt.Sprintf(" of %d resources", stacks*each)) {
		t.Errorf("the check has shown no progress: %s", check.stderr)
	}

	var doc struct{ Report tasks.DriftReport }
	if err := json.Unmarshal([]byte(check.stdout), &doc); err != nil {
		t.Fatal(err)
	}
	inSync := 0
	for _, stack := range doc.Report.Stacks {
		inSync += stack.InSync
	}
	if inSync != stacks*each {
		t.Errorf("%d resources are in sync, want %d: %s", inSync, stacks*each, check.stderr)
	}
}
