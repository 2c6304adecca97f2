package tasks

import (
	"time"

	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// The commands that work on the earlier versions of a stack's state.
const (
	StateVersions runlog.Command = "state-versions"
	StateRestore  runlog.Command = "state-restore"
)

// MaxVersions is the maximum value of VersionsInput.Limit. There is a maximum because the command reads every version that it lists.
const MaxVersions = 1000

// VersionsInput is the input of the StateVersions command, which lists the stored versions of a stack's state.
type VersionsInput struct {
	Stack string `json:"stack"`
	Limit int    `json:"limit"`
}

// VersionsReport lists the versions of a stack's state, newest first. It has no values from the state.
type VersionsReport struct {
	Versions []StateVersion `json:"versions"`
	// Older is the number of older versions that were omitted because of VersionsInput.Limit.
	Older int `json:"older"`
}

// StateVersion describes one version of a stack's state.
type StateVersion struct {
	// Version is the S3 version ID.
	Version string    `json:"version"`
	Written time.Time `json:"written"`
	// Status is "current" or "earlier" for a version that can be restored. Otherwise it is "deleted", "unreadable" or "other-account".
	Status    string `json:"status"`
	Resources int    `json:"resources"`
	// RunID is the ID of the run that saved the version. It is absent if another tool wrote the version.
	RunID string `json:"runId,omitempty"`
}

// The statuses of a StateVersion.
const (
	VersionCurrent      = "current"
	VersionEarlier      = "earlier"
	VersionDeleted      = "deleted"
	VersionUnreadable   = "unreadable"
	VersionOtherAccount = "other-account"
)

// RestoreInput is the input of StateRestore. The result of that command is an EditReport.
type RestoreInput struct {
	Stack   string `json:"stack"`
	Version string `json:"version"`
}
