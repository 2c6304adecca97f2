//go:build unix

package signin

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
)

// The SDK's own provider looks for its shell in PATH, so it would fail here.
func TestACredentialProcessRunsInSlipwaysShellWithItsQuotes(t *testing.T) {
	dir := testfiles.Dir(t, map[string]string{"Program Files/helper": `#!/bin/sh
[ "$1" = "Power User" ] && echo '{"Version": 1, "AccessKeyId": "ann", "SecretAccessKey": "s"}'`})
	helper := filepath.Join(dir, "Program Files", "helper")
	if err := os.Chmod(helper, 0o700); err != nil {
		t.Fatal(err)
	}
	line := `credential_process = "` + helper + `" "Power User" --json` + "\n"
	t.Setenv("PATH", "")

	for name, profile := range map[string]string{
		"the profile":      line,
		"a source profile": "role_arn = arn:aws:iam::111122223333:role/developers\nsource_profile = tool\n[profile tool]\n" + line,
	} {
		if _, err := inProfile(t, profile).Retrieve(t.Context()); err != nil {
			t.Errorf("the process of %s: %v", name, err)
		}
	}
}
