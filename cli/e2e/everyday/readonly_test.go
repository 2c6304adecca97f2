//go:build emulators

package everyday

import (
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/emulators/faultproxy"
	"github.com/slipway-cdk/slipway/internal/testsupport/diffrole"
	"github.com/slipway-cdk/slipway/internal/testsupport/slow"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
)

// These are the files in which diff and deploy show their plans.
const (
	diffComment   = "diff.md"
	deployComment = "deploy.md"
)

// reader is a role that may not write.
type reader struct {
	// policy also limits the reads. It may be nil.
	policy *iampolicy.Document
	// writes and reads are the calls that were denied.
	writes, reads []string
}

// deniesToReader responds with an access-denied error if the command runs as a reader that may not make the call. It reports whether it
// did so.
func (a *account) deniesToReader(w http.ResponseWriter, r *http.Request, c slow.Call) bool {
	role := a.reader
	if role == nil {
		return false
	}
	needs := authorizations(a.id, r, c)
	call := needs[0].Action + " on resource: " + needs[0].Resource
	isWrite := c.Writes()
	if c.Service == "s3" {
		isWrite = r.Method != http.MethodGet && r.Method != http.MethodHead
	}
	switch {
	case isWrite:
		role.writes = append(role.writes, call)
	case role.policy != nil && firstDenied(*role.policy, needs) != "":
		role.reads = append(role.reads, call)
	default:
		return false
	}
	a.logf("denied: %s", call)
	faultproxy.Deny(w, r, c.Body, "reader is not authorized to perform: "+call)
	return true
}

// diffAs runs diff as a role that may not write, and reports whether it could check everything.
func (l *lifecycleTest) diffAs(role *reader, version string) (complete bool) {
	l.mu.Lock()
	l.writes = nil
	l.reader = role
	l.mu.Unlock()
	o := l.slipway("diff --all --direct --json --force-stateful-recreation --markdown " + diffComment + " --app " + filepath.Join(l.assemblies, version))
	l.mu.Lock() // The command may have ended before a request that it no longer needs.
	defer l.mu.Unlock()
	l.reader = nil
	var document views.DiffDocument
	if err := json.Unmarshal([]byte(o.stdout), &document); err != nil || o.code != 0 || !document.Differences {
		l.t.Errorf("diff of the %s version ends with exit code %d, want 0 and differences:\n%s", version, o.code, o.summary())
	}
	l.planned = document.Stacks
	for _, call := range collections.SortUnique(role.writes) {
		// Macros run in a change set, which a role may be allowed to create.
		if !strings.HasPrefix(call, "cloudformation:CreateChangeSet ") || !document.Incomplete {
			l.t.Errorf("diff of the %s version calls %s", version, call)
		}
	}
	// Nobody changes these apps by hand, so live values must add nothing.
	for _, mark := range []string{`"changedOutside"`, "changed outside Slipway", "resource_gone"} {
		if at := strings.Index(o.stdout, mark); at >= 0 {
			l.t.Errorf("diff of the %s version raises a false alarm: %s", version, o.stdout[max(0, at-600):min(len(o.stdout), at+300)])
		}
	}
	usesBaseline := strings.Contains(o.stdout, "live_values_unread")
	for _, call := range collections.SortUnique(role.reads) {
		isState := strings.Contains(call, ":::cdkd-state-") && !strings.Contains(call, "/slipway/keys/")
		if isState || (!document.Incomplete && !usesBaseline) {
			l.t.Errorf("diff of the %s version needs %s, which diff-role.yaml denies", version, call)
		}
	}
	return !document.Incomplete && !usesBaseline
}

// planTables matches the tables of a pull request comment that have the plan.
var planTables = regexp.MustCompile(`(?s)<summary>(Planned|IAM) .*?</table>`)

func (l *lifecycleTest) planIn(file string) string {
	return strings.Join(planTables.FindAllString(string(must(os.ReadFile(filepath.Join(l.dir, file)))), -1), "\n")
}

// diffAndDeploy deploys a version of the app after a diff under the manual's role for pull requests. If that diff says that it is
// incomplete, a role that may read everything repeats it. The deploy must then show the same plan.
func (l *lifecycleTest) diffAndDeploy(version string) (changes int, err error) {
	if !l.diffAs(&reader{policy: new(diffrole.Policy(l.t, "../../..", l.id))}, version) {
		l.diffAs(&reader{}, version)
	}
	if changes, err = l.deploy(version); err != nil {
		return 0, err
	}
	if diffed, deployed := l.planIn(diffComment), l.planIn(deployComment); diffed != deployed || diffed == "" {
		l.t.Errorf("diff of the %s version shows\n%s\nand its deploy shows\n%s", version, diffed, deployed)
	}
	return changes, nil
}
