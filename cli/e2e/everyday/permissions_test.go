//go:build emulators

package everyday

import (
	"encoding/json"
	"fmt"
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/iam"

	"github.com/slipway-cdk/slipway/internal/emulators/faultproxy"
	"github.com/slipway-cdk/slipway/internal/testsupport/slow"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
)

const deployer = "deployer"

// enforcer checks Slipway's AWS calls against an IAM policy, and denies those that the policy does not allow.
type enforcer struct {
	// policy is the policy being enforced, or nil to allow everything.
	policy *iampolicy.Document
	// printed holds the policy that `rehearse --print-policy` generated for each version of the app.
	printed map[string]*iampolicy.Document
	// denied lists the calls that the enforced IAM policy did not allow. creating lists the IAM actions of the first deploy's write calls.
	denied, creating []string
}

// denies responds with an access-denied error if the enforced IAM policy does not allow the call, and reports whether it did so. Calls to
// the state bucket are exempt, because Slipway makes them as the user, and not as the role that deploys the resources.
func (a *account) denies(w http.ResponseWriter, r *http.Request, c slow.Call) bool {
	e := &a.enforcer
	if e.policy == nil || strings.HasPrefix(r.URL.Path, "/cdkd-state-") {
		return false
	}
	all := authorizations(a.id, r, c)
	denied := firstDenied(*e.policy, all)
	if denied == "" {
		if c.Writes() && len(e.printed) == 1 {
			e.creating = append(e.creating, all[0].Action)
		}
		return false
	}
	// Don't count a denied ListTasks call as a missing permission. Slipway makes that call only to explain a failure. In real use, it makes
	// the call as the user, and not as the role whose policy is being tested.
	if c.String() != "ecs ListTasks" {
		e.denied = append(e.denied, denied)
	}
	faultproxy.Deny(w, r, c.Body, deployer+" is not authorized to perform: "+denied)
	return true
}

// underPolicy runs a command while enforcing the policy that `rehearse --print-policy` generates for a version of the app. The policy is
// generated once, just before that version's first deploy.
func (l *lifecycleTest) underPolicy(command, version string) outcome {
	e := &l.enforcer
	flags := " --all --direct --app " + filepath.Join(l.assemblies, version)
	if e.printed[version] == nil {
		o := l.slipway("rehearse --print-policy --force-stateful-recreation" + flags)
		if o.code != 0 {
			return o
		}
		e.printed[version] = new(must(iampolicy.Parse([]byte(o.stdout))))
	}
	e.policy = e.printed[version]
	o := l.slipway(command + flags)
	if len(e.denied) > 0 {
		l.t.Errorf("%s of the %s version: the printed policy denies %q", strings.Fields(command)[0], version, collections.SortUnique(e.denied))
	}
	e.policy, e.denied = nil, nil
	return o
}

var lacking = regexp.MustCompile(`the role ` + deployer + ` (?:lacks|may lack) (.*) on `)

// missingAction creates a role whose policy lacks one of the actions needed to deploy the app's first version. `slipway rehearse` must
// then report that action, and no other, as missing.
func (l *lifecycleTest) missingAction() error {
	called := collections.SortUnique(l.enforcer.creating)
	removed := called[len(l.name)%len(called)]
	var kept []iampolicy.Statement
	for _, s := range l.enforcer.printed["first"].Statement {
		s.Action = slices.DeleteFunc(s.Action, func(action string) bool { return strings.EqualFold(action, removed) })
		if len(s.Action) > 0 {
			kept = append(kept, s)
		}
	}
	client := iam.NewFromConfig(l.plain)
	document := string(must(json.Marshal(iampolicy.New(kept...))))
	must(client.CreateRole(l.t.Context(), &iam.CreateRoleInput{RoleName: new(deployer), AssumeRolePolicyDocument: new(trustsEC2)}))
	must(client.PutRolePolicy(l.t.Context(), &iam.PutRolePolicyInput{RoleName: new(deployer), PolicyName: new("printed"), PolicyDocument: &document}))
	l.clock.Advance(time.Hour)
	o := l.slipway("rehearse --all --direct --app " + filepath.Join(l.assemblies, "first"))
	reported := collections.SortUnique(collections.Map(lacking.FindAllStringSubmatch(o.stderr, -1), func(m []string) string { return m[1] }))
	if o.code != 0 || len(reported) != 1 || !strings.EqualFold(reported[0], removed) {
		return fmt.Errorf("rehearse ends with %d and names %q, want 0 and %s:\n%s", o.code, reported, removed, o.stderr)
	}
	return nil
}
