package command

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const (
	// uploadPatience is how long an upload may take to become a run. The janitor starts one that was left behind within ten minutes.
	uploadPatience = 15 * time.Minute
	uploadPoll     = 2 * time.Second
)

// checkObjectVersion validates --object-version. A script passes "", "null" or "None" if its upload has failed or had no version.
func checkObjectVersion(version string, args []string) error {
	if len(args) > 0 {
		return usage("--object-version takes the place of a RUN", "Give only one of them.")
	}
	if slices.Contains([]string{"", "null", "None"}, version) {
		return usage(fmt.Sprintf("--object-version can't be %q", version), "Give the VersionId that `aws s3api put-object` has printed.")
	}
	return nil
}

// awaitUpload returns the ID of the run that an upload to an inbox starts. It waits until the control plane has admitted or refused that.
func (b *backend) awaitUpload(ctx context.Context, version string) (string, error) {
	if b.global.Local || b.global.Direct {
		return "", refusal("unsupported_in_mode", "--object-version needs a control plane", "Only a control plane has inboxes. Leave out --local and --direct.")
	}

	deadline := b.Clock.Now().Add(uploadPatience)
	for first := true; ; first = false {
		runs, err := b.plane.Log().ListRuns(ctx, runlog.Filter{Limit: locate.ListedRuns})
		if err != nil {
			return "", fmt.Errorf("listing the runs: %w", err)
		}
		if id := runOfUpload(runs, version); id != "" {
			return id, nil
		}

		if !b.Clock.Now().Before(deadline) {
			return "", refusal("run_not_found", "no recent run is for the upload with the version "+version,
				"Check that the archive is below inbox/NAME/ in this control plane's bucket. ",
				diag.Slipway("doctor"), " finds events that were not delivered.")
		}
		if first {
			b.Streams.Notice("Waiting up to %d minutes for the run of the upload.", int(uploadPatience.Minutes()))
		}
		if err := b.Clock.Sleep(ctx, uploadPoll); err != nil {
			return "", err
		}
	}
}

// runOfUpload returns the first run of an object version, or "". The runs of its rollout have that version too, and so has the skipped run
// of a repeated event.
func runOfUpload(runs []runlog.Header, version string) string {
	locate.NewestFirst(runs)
	for _, h := range slices.Backward(runs) {
		if a := h.Audit; a != nil && a.Uploader != nil && a.Uploader.Version == version && a.Rollout == "" {
			return h.RunID
		}
	}
	return ""
}
