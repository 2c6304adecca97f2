// Package clitest has what the tests of cli/command and cli/e2e share: the environment of the test process, projects in which the command
// runs as a child process, and checks of its output. It can't import cli/command, because that package's own tests import it.
package clitest

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/goroutines"
	"github.com/slipway-cdk/slipway/pkg/rollout/isolated"
)

// ProcessVariable is the environment variable that makes the test binary act as the slipway command.
const ProcessVariable = "SLIPWAY_PROCESS_TEST"

// ActAs runs a program in place of the tests if the variable is set, and exits with the program's code. TestMain calls it first.
func ActAs(variable string, program func() int) {
	isolated.Serve()
	_ = os.Setenv("AWS_EC2_METADATA_DISABLED", "true") // synth and list look for credentials even if a test supplies the Plane.
	if os.Getenv(variable) != "" {
		os.Exit(program())
	}
}

// RunTests prepares the process for tests of commands, and runs them.
func RunTests(m *testing.M) {
	_ = os.Unsetenv("GITHUB_ACTIONS") // The tested commands must not report to the real CI job.
	for _, name := range []string{"GITHUB_SERVER_URL", "CI_JOB_URL", "CI_MERGE_REQUEST_IID"} {
		_ = os.Unsetenv(name) // Nor must their runs name it.
	}
	// A deploy asks Git for the commit of its directory. It must not find this repository, whose status takes longer than many deploys.
	if above, err := filepath.Abs(".."); err == nil {
		_ = os.Setenv("GIT_CEILING_DIRECTORIES", above)
	}
	isolated.Default = isolated.Here // The commands that run as processes still start a child for their drivers.
	goroutines.StartWithLargeStacks()
	m.Run()
}

// SetAWSEnv clears this process's AWS configuration, and then sets the given variables.
func SetAWSEnv(t *testing.T, variables map[string]string) {
	t.Helper()
	none := filepath.Join(t.TempDir(), "none")
	for name, value := range map[string]string{
		"AWS_CONFIG_FILE": none, "AWS_SHARED_CREDENTIALS_FILE": none, "AWS_PROFILE": "", "AWS_EC2_METADATA_DISABLED": "true",
		"AWS_ACCESS_KEY_ID": "", "AWS_SECRET_ACCESS_KEY": "", "AWS_SESSION_TOKEN": "", "AWS_REGION": "eu-west-1", "AWS_ENDPOINT_URL": "",
		"AWS_CONTAINER_CREDENTIALS_RELATIVE_URI": "", "AWS_CONTAINER_CREDENTIALS_FULL_URI": "", "AWS_WEB_IDENTITY_TOKEN_FILE": "",
	} {
		t.Setenv(name, value)
	}
	for name, value := range variables {
		t.Setenv(name, value)
	}
}
