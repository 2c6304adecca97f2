// Package teamsexample gives tests the admission policy that `slipway setup` stores for examples/teams.
package teamsexample

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/controlplane/policyfile"
	"github.com/slipway-cdk/slipway/pkg/setup/teams"
)

// Policy returns that policy with the principals' ARNs, after the given pairs of texts have been replaced in the example's file.
func Policy(t testing.TB, edits ...string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(testfiles.Root(t), "examples", "teams", "teams.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	f, err := teams.Parse([]byte(strings.NewReplacer(edits...).Replace(string(text))))
	if err != nil {
		t.Fatal(err)
	}

	externalIDs := map[string]string{"development": "DEV_EXTERNAL_ID", "production": "PROD_EXTERNAL_ID"}
	roles := map[teams.ExecutionRole]admission.Role{}
	for _, o := range f.Onboardings(descriptor.DefaultName) {
		arn := "arn:aws:iam::" + o.Request.Account + ":role/" + o.Request.RoleName
		roles[o.Role] = admission.Role{ARN: arn, ExternalID: externalIDs[o.Role.Account], SourceIdentity: true}
	}

	body, err := policyfile.ReplaceRules(nil, teams.Owns, f.Rules(roles), policyfile.Last)
	if err != nil {
		t.Fatal(err)
	}
	return string(body)
}
