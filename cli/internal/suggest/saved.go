package suggest

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/pkg/engine/planfile"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/localdir"
)

// keptRequests is the number of recent runs for which Saved keeps the command-line arguments.
const keptRequests = 200

// Saved stores the Request of each recent run on the user's machine, so that a later command can suggest how to repeat the run.
// Requests are not stored in the run log, because context values may be confidential and every caller of a control plane can read the log.
// File errors are ignored, because the files only improve hints. The zero value stores nothing.
type Saved struct {
	dir string
	cmd *cobra.Command
}

// SavedIn returns the requests that are stored below dir. cmd is the command that runs.
func SavedIn(cmd *cobra.Command, dir string) Saved {
	return Saved{dir: dir, cmd: cmd}
}

func (s Saved) folder() string { return filepath.Join(s.dir, localdir.Logs, "requests") }

// Save stores the current command's Request under a run ID. The remaining arguments are the names of additional flags to include.
func (s Saved) Save(runID string, more ...string) {
	if s.cmd == nil {
		return
	}
	body, err := json.Marshal(RequestOf(s.cmd, append([]string{"account", "region", "plane-region"}, more...)...))
	if err != nil || os.MkdirAll(s.folder(), 0o700) != nil {
		return
	}
	files, _ := os.ReadDir(s.folder())
	for _, oldest := range files[:max(len(files)-keptRequests+1, 0)] { // run IDs start with a timestamp, so the oldest files sort first
		os.Remove(filepath.Join(s.folder(), oldest.Name()))
	}
	_ = os.WriteFile(filepath.Join(s.folder(), runID+".json"), body, 0o600)
}

// Load returns the Request that was saved for a deployment, and reports whether one was found.
func (s Saved) Load(runID string) (r Request, known bool) {
	if s.cmd == nil || !run.ValidRunID(runID) {
		return r, false
	}
	body, err := os.ReadFile(filepath.Join(s.folder(), runID+".json"))
	known = err == nil && json.Unmarshal(body, &r) == nil
	return r, known
}

// CompleteCommand implements diagnosis.Reader.WithRequest.
func (s Saved) CompleteCommand(runID string, advised diag.Command) (diag.Command, bool) {
	r, known := s.Load(runID)
	if !known {
		return advised, false
	}
	return r.Complete(s.cmd.Root(), advised), true
}

// planID returns the ID under which the command-line arguments of a saved plan are stored. Like a run ID, it starts with a timestamp. The
// files for plans and for runs therefore sort together by age, and the oldest can be removed first.
func planID(file planfile.File) string {
	return state.DeploymentRunID(file.CreatedAt, uint32(file.CreatedAt.Nanosecond()))
}

// SavePlan records the command line that produced a plan file. It includes all of the command's own flags, such as --policy.
func (s Saved) SavePlan(file planfile.File) {
	if s.cmd == nil {
		return
	}
	var names []string
	s.cmd.LocalNonPersistentFlags().VisitAll(func(f *pflag.Flag) {
		if !slices.Contains(stackFlags, f.Name) && !slices.Contains(requestFlags, f.Name) {
			names = append(names, f.Name)
		}
	})
	s.Save(planID(file), names...)
}

// CheckFresh returns an error if a saved plan is out of date, as planfile.File.CheckFresh does. If the plan was saved on this machine, the
// error also includes the command that regenerates the plan.
func (s Saved) CheckFresh(file planfile.File, now []plan.StackView) error {
	stale := diag.From(file.CheckFresh(now))
	if len(stale) == 0 {
		return nil
	}
	if command, known := s.CompleteCommand(planID(file), diag.Slipway("plan")); known {
		stale = stale.WithNext("Nothing was changed. Create a new plan with ", command, ", and review it.")
	}
	return stale.Err()
}
