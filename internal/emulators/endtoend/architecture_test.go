//go:build emulators

package endtoend

import (
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/lambda"

	"github.com/slipway-cdk/slipway/internal/emulators"
	"github.com/slipway-cdk/slipway/internal/testsupport/emulated"
	"github.com/slipway-cdk/slipway/pkg/setup/planepack"
	"github.com/slipway-cdk/slipway/pkg/setup/planepack/packtest"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// A build from source installs x86-64, and a package has arm64. bootstrap invokes no function, so the programs can be stand-ins.
func TestAnAssemblyForTheOtherArchitectureUpgradesAControlPlane(t *testing.T) {
	emulated.Require(t, emulated.MiniStack, "it ignores the conditions of the state bucket's policy, and denies every request")
	functions := lambda.NewFromConfig(emulators.Config(t))
	plane := "a" + randomHex(4)
	admin := userOf(t, plane)
	var assembly string
	for i, architecture := range []planepack.Architecture{planepack.X8664, planepack.ARM64} {
		archives := t.TempDir()
		assembly = t.TempDir()
		if err := packtest.WriteArchives(archives, architecture, planepack.Functions()...); err != nil {
			t.Fatal(err)
		}
		if err := planepack.WriteAssembly(assembly, archives, "emulated"); err != nil {
			t.Fatal(err)
		}
		r, err := admin.changes(t, runlog.ResultSucceeded, append(installArgs(t, plane), "--assembly", assembly)...)
		if err != nil {
			t.Fatal(err)
		}
		if c := r.counts(); i > 0 && (c.Updated != len(planepack.Functions()) || c.Created+c.Replaced+c.Deleted > 0) {
			t.Errorf("the upgrade has %+v, want an update of each function", c)
		}
		for _, name := range planepack.Functions() {
			out, err := functions.GetFunctionConfiguration(t.Context(), &lambda.GetFunctionConfigurationInput{FunctionName: new(plane + "-" + name)})
			if err != nil {
				t.Fatal(err)
			}
			if len(out.Architectures) != 1 || string(out.Architectures[0]) != string(architecture) {
				t.Errorf("function %s has the architectures %v, want %s", name, out.Architectures, architecture)
			}
		}
	}
	admin.must(t, "bootstrap", "--destroy", "--yes", "--assembly", assembly, "--state-bucket", "slipway-"+plane)
}
