package command

import (
	"bytes"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/setup/planepack"
)

func TestABuildFromSourceKeepsTheInstalledArchitecture(t *testing.T) {
	for _, c := range []struct {
		name, installed, goos, goarch string
		want                          planepack.Architecture
		saysSo                        bool
	}{
		{"a new installation on linux/amd64", "", "linux", "amd64", planepack.X8664, true},
		{"a new installation on linux/arm64", "", "linux", "arm64", planepack.ARM64, false},
		{"a new installation on Windows", "", "windows", "amd64", planepack.ARM64, false},
		{"an upgrade of arm64 on linux/amd64", "arm64", "linux", "amd64", planepack.ARM64, false},
		{"an upgrade of x86-64 on macOS", "x86_64", "darwin", "arm64", planepack.X8664, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			var errs bytes.Buffer
			env := &Environment{Streams: &views.Streams{Err: views.Stream{Writer: &errs}}}
			host := bootstrapHost{inv: newInvocation(env), f: &bootstrapFlags{}}

			if got, err := host.architectureToBuild(c.installed, c.goos, c.goarch); got != c.want || err != nil {
				t.Errorf("the architecture is %q, %v; want %q", got, err, c.want)
			}
			if strings.Contains(errs.String(), "x86-64") != c.saysSo {
				t.Errorf("it has printed %q", &errs)
			}
		})
	}
}
