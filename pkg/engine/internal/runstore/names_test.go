package runstore

import (
	"regexp"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// legalName is what Step Functions takes as the name of an execution and is safe everywhere
// (https://docs.aws.amazon.com/step-functions/latest/apireference/API_StartExecution.html).
var legalName = regexp.MustCompile(`^[A-Za-z0-9_-]{1,80}$`)

func TestASuccessorHasANameOfItsOwn(t *testing.T) {
	h := runlog.Header{RunID: "20261129T213124236Z-9d519276", Command: runlog.CommandDeploy, Stack: addrs.StackRef{Name: strings.Repeat("Stack~", 30)}}
	seen := map[string]bool{}
	for n := range 50 {
		for _, secret := range []string{"", "one", "another"} {
			name := ExecutionName(h, secret, n)
			if seen[name] || !legalName.MatchString(name) || !strings.HasSuffix(name, "-deploy-"+h.RunID) {
				t.Fatalf("successor %d is %q", n, name)
			}
			seen[name] = true
		}
	}
	h.Kind = runlog.KindDeployment
	if name := ExecutionName(h, "", 0); !strings.HasPrefix(name, "deployment-deploy-") {
		t.Errorf("a deployment is %q", name)
	}
}

func TestTokensAreThoseThatCloudControlTakes(t *testing.T) {
	legal := regexp.MustCompile(`^[-A-Za-z0-9+/=]{1,128}$`)
	a, b := IdempotencyToken("run", "A", "create", 1), IdempotencyToken("run", "A", "create", 2)
	if a == b || a != IdempotencyToken("run", "A", "create", 1) {
		t.Errorf("attempts 1 and 2 have the tokens %s and %s", a, b)
	}
	for _, suffix := range []string{"", "-old", "-remnant"} {
		if !legal.MatchString(a + suffix) {
			t.Errorf("%q is no token", a+suffix)
		}
	}
	if IdempotencyToken("run", "A", "b", 1) == IdempotencyToken("run", "Ab", "", 1) {
		t.Error("the parts of a token run into each other")
	}
}
