package bootstrap

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// stackName is the name of the control plane's stack in the cloud assembly that ships with Slipway.
const stackName = descriptor.PlaneStack

// StackName returns the stack name of a control plane. A region can have several control planes.
func StackName(plane string) string { return named(stackName, plane) }

func named(stack, plane string) string {
	if plane == "" || plane == descriptor.DefaultName {
		return stack
	}
	return stack + "-" + plane
}

// ErrNoAssembly reports that FindAssembly was given no directory and found no assembly in the default locations. FindAssembly wraps this
// error.
var ErrNoAssembly = errors.New("no assembly was found")

// FindAssembly reads the control plane's assembly from the given directory. If no directory is given, it first tries the "control-plane"
// directory next to the executable, where a release package keeps the assembly. It then tries infra/cdk.out under workDir, the output
// directory of `make synth`.
func FindAssembly(named, program, workDir string) (*assembly.Assembly, error) {
	if named != "" {
		return readAssembly(named)
	}
	if target, err := filepath.EvalSymlinks(program); err == nil {
		program = target // the program on the PATH may be a symbolic link
	}
	packaged := filepath.Join(filepath.Dir(program), "control-plane")
	synthesized := filepath.Join(workDir, "infra", "cdk.out")
	if _, err := os.Stat(filepath.Join(packaged, "manifest.json")); !errors.Is(err, os.ErrNotExist) {
		return readAssembly(packaged)
	}
	// Many projects keep their own CDK app in infra/, so finding an unrelated assembly there is not an error.
	if asm, err := readAssembly(synthesized); err == nil {
		return asm, nil
	}
	return nil, fmt.Errorf("%w: %w", ErrNoAssembly, diag.Diagnostics{{
		Severity: diag.Error, Code: "control_plane_assembly_missing", Summary: "the assembly of the control plane is not here",
		Detail: fmt.Sprintf("it is neither in %s nor in %s", packaged, synthesized),
		Next:   "Name it with --assembly; `make synth` builds it from the source, in infra/cdk.out.",
	}})
}

func readAssembly(dir string) (*assembly.Assembly, error) {
	asm, err := assembly.Read(dir)
	if err != nil {
		return nil, fmt.Errorf("reading the assembly of the control plane in %s: %w", dir, err)
	}
	if len(asm.Stacks) != 1 || asm.Stacks[0].Name != stackName {
		return nil, diag.Diagnostics{{
			Severity: diag.Error, Code: "invalid_assembly", Summary: dir + " is not the assembly of the control plane",
			Detail: "it does not have the one stack " + stackName, Next: "`make synth` builds it from the source, in infra/cdk.out.",
		}}
	}
	return asm, nil
}

// Redirect makes the stack load its function code from the given bucket instead of the CDK's bootstrap bucket.
func Redirect(s *assembly.Stack, bucket string) {
	for i := range s.Assets {
		for j, d := range s.Assets[i].Destinations {
			if d.Bucket == "" {
				continue
			}
			s.Template = bytes.ReplaceAll(s.Template, []byte(`"`+d.Bucket+`"`), []byte(`"`+bucket+`"`))
			s.Assets[i].Destinations[j].Bucket = bucket
			s.Assets[i].Destinations[j].AssumeRoleARN = ""
		}
	}
}
