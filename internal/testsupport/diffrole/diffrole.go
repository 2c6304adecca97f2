// Package diffrole reads the policy that the manual gives to the jobs of pull requests, so that tests can enforce it.
package diffrole

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/slipway-cdk/slipway/pkg/iampolicy"
)

// Policy returns the policy of examples/pipelines/direct/diff-role.yaml in an account. root is the root of the repository.
func Policy(t testing.TB, root, account string) iampolicy.Document {
	t.Helper()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatalf("reading the role for diffs: %v", err)
		}
	}
	source, err := os.ReadFile(filepath.Join(root, "examples/pipelines/direct/diff-role.yaml"))
	check(err)
	var template struct {
		Resources map[string]struct {
			Properties struct {
				Policies []struct {
					Document any `yaml:"PolicyDocument"`
				} `yaml:"Policies"`
			} `yaml:"Properties"`
		} `yaml:"Resources"`
	}
	resolved := strings.NewReplacer("!Sub ", "", "${AWS::Partition}", "aws", "${AWS::AccountId}", account).Replace(string(source))
	check(yaml.Unmarshal([]byte(resolved), &template))
	document, err := json.Marshal(template.Resources["Role"].Properties.Policies[0].Document)
	check(err)
	policy, err := iampolicy.Parse(document)
	check(err)
	return policy
}
