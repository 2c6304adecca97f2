// Package diffrole reads the policies that the manual gives to the jobs of a pipeline, so that tests can enforce them.
package diffrole

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
)

// Policy returns the policy of examples/pipelines/direct/diff-role.yaml in an account. root is the root of the repository.
func Policy(t testing.TB, root, account string) iampolicy.Document {
	t.Helper()
	return read(t, root, "diff-role.yaml", account)
}

// DeployPolicy is Policy for role.yaml, the role that deploys. It lacks the managed policy that a user adds for the resources of stacks.
func DeployPolicy(t testing.TB, root, account string) iampolicy.Document {
	t.Helper()
	return read(t, root, "role.yaml", account)
}

func read(t testing.TB, root, file, account string) iampolicy.Document {
	t.Helper()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatalf("reading %s: %v", file, err)
		}
	}
	source, err := os.ReadFile(filepath.Join(root, "examples/pipelines/direct", file))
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
	resolved := strings.NewReplacer("!Sub ", "", "${AWS::Partition}", "aws", "${AWS::AccountId}", account,
		"!Ref AWS::AccountId", `"`+account+`"`).Replace(string(source))
	check(yaml.Unmarshal([]byte(resolved), &template))
	document, err := json.Marshal(template.Resources["Role"].Properties.Policies[0].Document)
	check(err)
	policy, err := iampolicy.Parse(document)
	check(err)
	return policy
}
