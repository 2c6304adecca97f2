//go:build emulators

package everyday

import (
	"bytes"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/emulated"
	"github.com/slipway-cdk/slipway/internal/testsupport/everydayapps"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
)

// terminal runs programs with the real clock in a test account's directory. The programs can reach only that account's emulator.
type terminal struct{ account *account }

func (term terminal) run(t *testing.T, program *exec.Cmd) outcome {
	t.Helper()
	a := term.account
	program.Dir = a.dir
	program.Env = append(program.Env, emulated.Environment(a.dir, a.emulator, a.id)...)
	program.Env = append(program.Env, "NO_COLOR=1", "CDK_DISABLE_CLI_TELEMETRY=true", "CDK_DISABLE_VERSION_CHECK=true")
	var stdout, stderr bytes.Buffer
	program.Stdout = &stdout
	program.Stderr = &stderr
	if err := program.Run(); err != nil && !errors.As(err, new(*exec.ExitError)) {
		t.Fatal(err)
	}
	return outcome{program.ProcessState.ExitCode(), stdout.String(), stderr.String()}
}

func (term terminal) slipway(t *testing.T, arguments string) outcome {
	t.Helper()
	program := exec.CommandContext(t.Context(), must(os.Executable()), "-test.run=^TestProgram$")
	program.Env = []string{argumentsVariable + "=" + arguments}
	return term.run(t, program)
}

func (term terminal) cdk(t *testing.T, arguments string) outcome {
	t.Helper()
	cdk := everydayapps.Project(t) + "/node_modules/aws-cdk/bin/cdk"
	return term.run(t, exec.CommandContext(t.Context(), "node", append([]string{cdk, "--no-notices"}, strings.Fields(arguments)...)...))
}

func (o outcome) mustSucceed(t *testing.T) outcome {
	t.Helper()
	if o.code != 0 {
		t.Fatalf("got exit code %d, want 0:\n%s", o.code, o.summary())
	}
	return o
}

// TestWithTheCDK deploys apps that are built from real CDK constructs, and compares Slipway with the CDK CLI. Its subtests share the
// synthesized apps and one AWS emulator.
func TestWithTheCDK(t *testing.T) {
	term := terminal{newAccount(t, newEmulators(t).url(t, "ministack"))}
	everydayapps.RunScript(t, "everyday/constructs.ts", term.account.dir)
	t.Run("an EKS cluster deploys to the sandbox", func(t *testing.T) {
		for _, command := range []string{"deploy --yes", "diff --fail", "destroy --yes"} {
			term.slipway(t, command+" --local --app eks").mustSucceed(t)
		}
	})
	t.Run("the plan names a self-mutating pipeline", func(t *testing.T) {
		const warning = "runs `cdk deploy` on its own stack"
		said := term.slipway(t, "diff --local --app pipeline").mustSucceed(t).stderr
		if strings.Count(said, warning) != 1 {
			t.Errorf("got this output, want %q once:\n%s", warning, said)
		}
	})
	t.Run("a preview names what it shares", func(t *testing.T) { checkSharing(t, term) })
	t.Run("the template of a product is an asset", func(t *testing.T) {
		assets := must(assembly.Read(filepath.Join(term.account.dir, "product"))).Stacks[0].Assets
		if len(assets) != 1 {
			t.Errorf("got the assets %v, want only the product's template", assets)
		}
	})
	t.Run("the same findings stop both programs", func(t *testing.T) {
		for arguments, want := range map[string]int{"Clean --strict": 0, "warning": 0, "warning --strict": 1, "error": 1, "error --ignore-errors": 0} {
			command := "synth --quiet --app validated " + arguments
			shown := !strings.HasPrefix(arguments, "Clean")
			for program, got := range map[string]outcome{"cdk": term.cdk(t, command), "slipway": term.slipway(t, command)} {
				if got.code != want || strings.Contains(got.summary(), "The queue accepts HTTP.") != shown {
					t.Errorf("%s %s: got exit code %d, want %d (with the finding: %t):\n%s", program, command, got.code, want, shown, got.summary())
				}
			}
		}
	})
	t.Run("both programs publish the same assets", func(t *testing.T) { compareAssets(t, term) })
}
