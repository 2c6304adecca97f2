package suggest

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

func TestTheCommandForAnApproverLacksTheRequestersProfile(t *testing.T) {
	const runID = "20270102T080355440Z-ec440d01"
	for _, c := range []struct {
		command    string
		advised    diag.Command
		hasProfile bool
	}{
		{"deploy", diag.Slipway("runs approve", runID), false},
		{"deploy", diag.Slipway("runs watch", runID), true},
		{"show", diag.Slipway("runs approve", runID), true},
		{"run", diag.Slipway("runs approve", "270102080342007213"), true}, // A rollout's own requester may approve it with --direct.
	} {
		cmd := &cobra.Command{Use: c.command}
		cmd.Flags().String("profile", "", "")
		if err := cmd.Flags().Set("profile", "team"); err != nil {
			t.Fatal(err)
		}
		if got := ModeOf(cmd).Complete(c.advised).Line(); strings.Contains(got, "--profile=team") != c.hasProfile {
			t.Errorf("%s advises %s", c.command, got)
		}
	}
}
