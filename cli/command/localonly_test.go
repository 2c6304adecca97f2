package command

import (
	"os/exec"
	"strings"
	"testing"
)

func TestTheProgramOfTheDemoCompilesWithoutTheProvidersOfAWS(t *testing.T) {
	out, err := exec.CommandContext(t.Context(), "go", "list", "-export", "-deps", "-tags", "localonly", ".").CombinedOutput()
	if err != nil {
		t.Fatalf("the go command failed: %v\n%s", err, out)
	}
	for _, heavy := range []string{"service/ec2", "service/iam", "pkg/accounts", "pkg/controlplane"} {
		if strings.Contains(string(out), heavy+"\n") {
			t.Errorf("it needs %s: what imports that belongs in a file with the constraint !localonly", heavy)
		}
	}
}

// The Lambda runtime imports net/rpc, which looks up methods by name. That would force the linker to keep every method of every AWS
// client.
func TestTheProgramDoesNotImportTheLambdaRuntime(t *testing.T) {
	out, err := exec.CommandContext(t.Context(), "go", "list", "-deps", "../slipway").CombinedOutput()
	if err != nil {
		t.Fatalf("go list failed: %v\n%s", err, out)
	}
	for line := range strings.Lines(string(out)) {
		if strings.Contains(line, "aws-lambda-go") || line == "net/rpc\n" {
			t.Errorf("it imports %s: use pkg/accounts and pkg/accounts/descriptor instead of pkg/controlplane", strings.TrimSpace(line))
		}
	}
}
