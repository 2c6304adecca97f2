package runstore

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"

	"github.com/slipway-cdk/slipway/internal/model/layout"
	"github.com/slipway-cdk/slipway/pkg/objectstore"
)

// newestUpload is slipway/inbox/{hash of the key}.json. It records the newest admitted upload to one key of an inbox.
type newestUpload struct {
	Version int    `json:"version"`
	Key     string `json:"key"`
	// Sequencer is the upload's sequencer, RunID is its run, and After is the run of the previous upload.
	Sequencer string `json:"sequencer"`
	RunID     string `json:"runId"`
	After     string `json:"after,omitempty"`
}

func newestKey(key string) string {
	sum := sha256.Sum256([]byte(key))
	return layout.NewestUpload.Key(hex.EncodeToString(sum[:]))
}

// later reports whether sequencer a is later than b. Sequencers are hexadecimal numbers, and the shorter one is padded with zeros on the
// left (https://docs.aws.amazon.com/AmazonS3/latest/userguide/notification-content-structure.html).
func later(a, b string) bool {
	n := max(len(a), len(b))
	fill := func(s string) string { return strings.Repeat("0", n-len(s)) + strings.ToUpper(s) }
	return fill(a) > fill(b)
}

// ClaimInboxUpload orders the uploads to one key of an inbox. EventBridge delivers their events in any order and more than once, so the
// order comes from S3's sequencers.
//
// It records the upload as the newest, and returns the run of the previous upload as after. If another run already has this upload or a
// newer one, it returns that run as instead, and the caller has nothing to do. It is idempotent.
func ClaimInboxUpload(ctx context.Context, s objectstore.Store, runID, upload, sequencer string) (after, instead string, err error) {
	key := newestKey(upload)
	for range 10 {
		var current newestUpload
		obj, err := s.Get(ctx, key)
		if err != nil && !IsAbsent(err) {
			return "", "", fmt.Errorf("reading %s: %w", key, err)
		}
		exists := err == nil
		if exists {
			if err := Decode(key, obj.Body, &current); err != nil {
				return "", "", err
			}
		}
		switch {
		case current.RunID == runID:
			return current.After, "", nil
		case exists && !later(sequencer, current.Sequencer):
			return "", current.RunID, nil
		}
		next := newestUpload{Version: Version, Key: upload, Sequencer: sequencer, RunID: runID, After: current.RunID}
		body, err := Encode(key, &next)
		if err != nil {
			return "", "", err
		}
		condition := objectstore.Condition{IfNoneMatch: true}
		if exists {
			condition = objectstore.Condition{IfMatch: obj.ETag}
		}
		_, err = s.Put(ctx, key, body, condition)
		if err == nil {
			return next.After, "", nil
		}
		if !errors.Is(err, objectstore.ErrPrecondition) && !IsAbsent(err) {
			return "", "", fmt.Errorf("writing %s: %w", key, err)
		}
	}
	return "", "", fmt.Errorf("writing %s: it keeps changing", key)
}
