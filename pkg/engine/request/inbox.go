package request

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// InboxArchive is the upload to an inbox from which a rollout deploys.
type InboxArchive struct {
	Upload
	// Run is the upload's own run, which has started the rollout. It has the archive's index, if that was computed.
	Run      string          `json:"run"`
	Uploader runlog.Uploader `json:"uploader"`
}

// RolloutID returns the ID of the rollout that an upload with a flow starts. Every attempt gets the same ID from the stored request. The
// salt keeps callers from taking that ID first.
func (r Request) RolloutID() string {
	sum := sha256.Sum256([]byte(r.SaltedRoot()))
	return fmt.Sprintf("%s%06d", r.CreatedAt.UTC().Format("060102150405"), binary.BigEndian.Uint64(sum[:])%1_000_000)
}
