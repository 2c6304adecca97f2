// Package execution has the name and the input of an execution of the run state machine. It is separate from package run because the
// function that starts an inbox's deployments needs nothing else of the engine, and has a shorter cold start without it.
package execution

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// ErrUnknown says that Step Functions does not know an execution. That does not prove that none is running, because DescribeExecution is
// eventually consistent (https://docs.aws.amazon.com/step-functions/latest/apireference/API_DescribeExecution.html).
var ErrUnknown = errors.New("the execution is not known")

// UploadRef identifies the object in the uploads bucket that requests a run. An execution's input has nothing else about the upload.
type UploadRef struct {
	Key string `json:"key"`
	// Version is the object's version ID. It is empty for the current version.
	Version string `json:"version,omitempty"`
	// Sequencer is S3's sequencer, which orders the uploads to one key of an inbox. It is empty if the upload waits for no other.
	Sequencer string `json:"sequencer,omitempty"`
}

// Upload is the input of the execution that is started for an upload. Every attempt to start that execution uses the same input.
type Upload struct {
	RunID   string         `json:"runId"`
	Command runlog.Command `json:"command"`
	Upload  UploadRef      `json:"upload"`
	// Subject begins the execution's name. It is the name of one of the upload's stacks, or the result of InboxSubject. It must be empty
	// for a request without stacks.
	Subject string `json:"subject,omitempty"`
}

// Name returns the name of the execution. The engine admits a run under one name only.
func (x Upload) Name() string { return Name(cmp.Or(x.Subject, "deployment"), x.Command, x.RunID) }

// InboxSubject returns the subject for an upload with the given key, such as "inbox_web". No stack's name has an underscore. The result
// is empty if the key is not in an inbox.
func InboxSubject(key string) string {
	rest, inInbox := strings.CutPrefix(key, layout.InboxPrefix)
	name, _, inFolder := strings.Cut(rest, "/")
	if !inInbox || !inFolder || name == "" {
		return ""
	}
	return "inbox_" + name
}

// Input returns the execution's input as JSON.
func (x Upload) Input() ([]byte, error) {
	text, err := format.Marshal(x)
	if err != nil {
		return nil, fmt.Errorf("encoding an execution's input: %w", err)
	}
	return text, nil
}

var notNameChar = lazy.Regexp(`[^A-Za-z0-9_-]+`)

// Name returns the name of a run's execution, "{subject}-{command}-{runId}". Step Functions allows 80 characters from a limited set. If
// the subject has to be changed or shortened for that, a hash is added to keep the name unique.
func Name(subject string, command runlog.Command, runID string) string {
	tail := "-" + string(command) + "-" + runID
	safe := notNameChar().ReplaceAllString(subject, "-")
	if limit := 80 - len(tail); safe != subject || len(safe) > limit {
		hash := sha256.Sum256(fmt.Appendf(nil, "%d:%s", len(subject), subject))
		safe = safe[:min(len(safe), limit-9)] + "-" + hex.EncodeToString(hash[:])[:8]
	}
	return safe + tail
}
