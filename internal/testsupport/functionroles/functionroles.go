// Package functionroles checks, in tests, that the IAM roles of the control plane's Lambda functions allow what the engine does. A Guard
// wraps the engine's stores. For each call, it works out the IAM actions that the call would need on AWS. It reports the actions that the
// calling function's role denies. The call's context.Context says which function is calling.
//
// The file policies.jsonl holds a copy of the roles' statements for S3, DynamoDB and KMS, so that the tests don't need to link the CDK. A
// test in infra/ keeps the file in sync with the synthesized template.
package functionroles

import (
	"bytes"
	"context"
	_ "embed"
	"encoding/json"
	"fmt"
	"strings"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
)

// Function is the name of one of the control plane's Lambda functions, as defined in infra/.
type Function string

// These are the control plane's Lambda functions that access the state bucket, the table of runs or the stored secrets.
const (
	Planner     Function = "planner"
	Provisioner Function = "provisioner"
	Publisher   Function = "publisher"
	Janitor     Function = "janitor"
	Rollout     Function = "rollout"
)

// These are the ARNs by which the policies in policies.jsonl refer to the state bucket, the table of runs and the KMS key for secrets.
const (
	bucket   = "arn:aws:s3:::state-bucket"
	table    = "arn:aws:dynamodb:us-east-1:210987654321:table/run-log"
	vaultKey = "arn:aws:kms:us-east-1:210987654321:key/vault"
)

// Statement is an IAM policy statement, together with the Lambda function whose role has it. Each line of policies.jsonl holds one.
type Statement struct {
	Function Function
	iampolicy.Statement
}

//go:embed policies.jsonl
var file []byte

var policies = sync.OnceValue(func() map[Function]iampolicy.Document {
	all := map[Function]iampolicy.Document{}
	for line := range bytes.Lines(file) {
		var s Statement
		if err := json.Unmarshal(line, &s); err != nil {
			panic(fmt.Sprintf("reading policies.jsonl: %v", err))
		}
		all[s.Function] = iampolicy.New(append(all[s.Function].Statement, s.Statement)...)
	}
	return all
})

type call struct {
	function         Function
	action, resource string
}

// decisionCache caches recent results of evaluating the IAM policies. Most calls repeat an earlier one, and evaluating the policies for
// every call would slow down the simulation tests.
var decisionCache = struct {
	sync.Mutex
	calls map[call]bool
}{calls: map[call]bool{}}

func (c call) allowed() (bool, error) {
	decisionCache.Lock()
	defer decisionCache.Unlock()
	if decisionCache.calls[c] {
		return true, nil
	}
	if len(decisionCache.calls) >= 10_000 {
		clear(decisionCache.calls)
	}
	d, err := iampolicy.Evaluate(iampolicy.Call{Action: c.action, Resource: c.resource}, policies()[c.function])
	decisionCache.calls[c] = d.Allowed
	return d.Allowed, err
}

type functionKey struct{}

// As returns a context that attributes calls to the Lambda function f. Those calls are then checked against f's IAM role.
func As(ctx context.Context, f Function) context.Context {
	return context.WithValue(ctx, functionKey{}, f)
}

// Invoking is like As, but takes the Lambda function's default name in AWS, such as "slipway-planner". It can be assigned to the hook
// inprocess.Plane.Invoking.
func Invoking(ctx context.Context, function string) context.Context {
	return As(ctx, Function(strings.TrimPrefix(function, "slipway-")))
}

// Guard checks calls to stores against the IAM policies of the control plane's Lambda functions. A denied call is reported to the test, but
// is still executed. Returning an error instead could hide the denial, because the deploy engine tolerates some errors and retries others.
type Guard struct {
	// Errorf reports a denied call. It is usually the Errorf method of a testing.TB.
	Errorf func(format string, args ...any)
	// Default is the Lambda function whose role is checked if a call's context names no function. If Default is empty, such calls are not
	// checked.
	Default Function
}

// Engine adds IAM permission checks to the stores that the deploy engine e currently has, including its store for secrets. It returns e. If
// a second engine uses the same stores, its calls are not checked.
func (g Guard) Engine(e *run.Engine) *run.Engine {
	e.Objects, e.Log = g.Objects(e.Objects), g.RunLog(e.Log)
	if e.States != nil {
		states := *e.States
		states.Objects = g.Objects(states.Objects)
		e.States = &states
	}
	if e.Vault != nil {
		e.Vault = g.Vault(e.Vault)
	}
	return e
}

// checkActions checks the given actions on a resource, and reports each action that the calling function's role denies.
func (g Guard) checkActions(ctx context.Context, resource string, actions ...string) {
	f, named := ctx.Value(functionKey{}).(Function)
	if !named {
		f = g.Default
	}
	if f == "" {
		return
	}
	for _, action := range actions {
		switch ok, err := (call{f, action, resource}).allowed(); {
		case err != nil:
			g.Errorf("evaluating the policy of the %s function: %v", f, err)
		case !ok:
			g.Errorf("the role of the %s function does not allow %s on %s", f, action, resource)
		}
	}
}
