package command

import (
	"os/exec"
	"strings"
	"testing"
)

func TestTheProgramOfTheDemoCompilesWithoutTheProvidersOfAWS(t *testing.T) {
	out, err := exec.CommandContext(t.Context(), "go", "list", "-export", "-deps", "-tags", "localonly", ".").CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	for _, heavy := range []string{"service/ec2", "service/iam", "pkg/controlplane"} {
		if strings.Contains(string(out), heavy+"\n") {
			t.Errorf("it needs %s: what imports that belongs in a file with the constraint !localonly", heavy)
		}
	}
}
