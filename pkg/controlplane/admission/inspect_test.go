package admission

import (
	"context"
	"crypto/sha256"
	"fmt"
	"path"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/accounts/inspection"
	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

func TestOnlyAnAdministratorLearnsOfTheRolesOfOthers(t *testing.T) {
	const runID = "20270110T000000000Z-00000000"
	body := []byte(`{"version": 1, "rules": [
		{"principals": ["AIDAWEB"], "stacks": ["*"], "roles": [{"arn": "arn:aws:iam::444455556666:role/web", "externalId": "of-web"}]},
		{"principals": ["AIDASHOP"], "stacks": ["*"], "roles": ["arn:aws:iam::777788889999:role/shop"]}]}`)
	objects := &memory.Objects{}
	if _, err := objects.Put(t.Context(), layout.PolicyKey, body, objectstore.Condition{}); err != nil {
		t.Fatal(err)
	}
	policy, err := ParsePolicy(body)
	if err != nil {
		t.Fatal(err)
	}

	desk := &Desk{Engine: &run.Engine{}, Region: "eu-west-1"}
	desk.Engine.Objects = objects
	desk.Inspect = func(ctx context.Context, _ inspection.Request) inspection.Role {
		role := acting.Of(ctx).Role
		return inspection.Role{ARN: path.Base(role.ARN) + ":" + role.ExternalID}
	}

	for name, c := range map[string]struct{ caller, proof, want string }{
		"a caller":                 {"AIDAWEB", "", "web:of-web"},
		"a caller without rules":   {"AIDANONE", "", ""},
		"an administrator":         {"AIDAADMIN", inspection.Prove(body, runID), "web:of-web shop:"},
		"the proof of another run": {"AIDASHOP", inspection.Prove(body, "other"), "shop:"},
		"the digest in the audit":  {"AIDASHOP", fmt.Sprintf("%x", sha256.Sum256(body)), "shop:"},
	} {
		a := &uploadAdmission{admitter: desk, policy: policy, runID: runID, uploadKey: parsedKey{who: Who{Principal: c.caller}}}
		roles, err := a.inspectRoles(t.Context(), inspection.Query{Proof: c.proof})
		if err != nil {
			t.Fatal(err)
		}

		if got := strings.Join(collections.Map(roles, func(r inspection.Role) string { return r.ARN }), " "); got != c.want {
			t.Errorf("%s has the roles %q assumed, want %q", name, got, c.want)
		}
	}
}
