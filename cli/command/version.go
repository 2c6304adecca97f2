package command

import (
	"cmp"
	"runtime"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/views"
	built "github.com/slipway-cdk/slipway/pkg/lib/version"
)

// release, if set, overrides the version number. `make build VERSION=…` sets it through the linker.
var release string

// releaseName returns the version name of this build, which is sent to a control plane and included in traces.
func releaseName() string { return cmp.Or(release, built.Read().Release()) }

// version describes the binary, from what the build and the Go toolchain have recorded in it.
type version struct {
	Version  string `json:"version"`
	Revision string `json:"revision,omitempty"`
	Modified bool   `json:"modified,omitempty"`
	Go       string `json:"go"`
	Platform string `json:"platform"`
}

func versionOf(b built.Build) version {
	return version{
		Version: cmp.Or(release, built.Number), Revision: b.Commit, Modified: b.Modified,
		Go: runtime.Version(), Platform: runtime.GOOS + "/" + runtime.GOARCH,
	}
}

func versionLine(b built.Build) string {
	v := versionOf(b)
	commit := cmp.Or(b.ShortCommit(), "not recorded")
	if b.Modified {
		commit += " with changes"
	}
	return "slipway " + v.Version + " (commit " + commit + ", " + v.Go + ", " + v.Platform + ")"
}

func newVersion(inv *invocation) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "version",
		Short: "Print the version number and the commit",
		Example: `  slipway version
  slipway version --json`,
		Args: noArguments,
		RunE: func(_ *cobra.Command, _ []string) error { return runVersion(inv) },
	}
	jsonFlag(cmd, new(bool), "print the version as one JSON document")
	return cmd
}

func runVersion(inv *invocation) error {
	if inv.json {
		return views.WriteJSON(inv.Streams.Out, versionOf(built.Read()))
	}
	inv.Streams.Text("%s", versionLine(built.Read()))
	return nil
}
