// Package inbox keeps what is put under one key of an inbox in the order in which it was put there. EventBridge tells of uploads
// in any order, and more than once; the sequencer that S3 gives each of them tells which is the later one.
package runstore

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/objectstore"
)

// newest is slipway/inbox/{hash of the key}.json: the newest upload of a key that was admitted.
type newest struct {
	Version int    `json:"version"`
	Key     string `json:"key"`
	// Sequencer is the upload's, RunID its run, After the run of the upload before it.
	Sequencer string `json:"sequencer"`
	RunID     string `json:"runId"`
	After     string `json:"after,omitempty"`
}

func newestKey(key string) string {
	sum := sha256.Sum256([]byte(key))
	return "slipway/inbox/" + hex.EncodeToString(sum[:]) + ".json"
}

// later reports whether a was put after b, by their sequencers: hexadecimal numbers, of which the shorter one is
// padded with zeros on the left (https://docs.aws.amazon.com/AmazonS3/latest/userguide/notification-content-structure.html).
func later(a, b string) bool {
	n := max(len(a), len(b))
	fill := func(s string) string { return strings.Repeat("0", n-len(s)) + strings.ToUpper(s) }
	return fill(a) > fill(b)
}

// ClaimInboxUpload gives the run of an upload, which is known by its key and its sequencer, its place behind the one before it, whose run
// it returns as after. instead is the run of a newer upload, or of this very one, where there is one: then nothing is left to do.
// It may be repeated.
func ClaimInboxUpload(ctx context.Context, s objectstore.Store, runID, upload, sequencer string) (after, instead string, err error) {
	key := newestKey(upload)
	for range 10 {
		var stands newest
		obj, err := s.Get(ctx, key)
		if err != nil && !IsAbsent(err) {
			return "", "", fmt.Errorf("reading %s: %w", key, err)
		}
		there := err == nil
		if there {
			if err := Decode(key, obj.Body, &stands); err != nil {
				return "", "", err
			}
		}
		switch {
		case stands.RunID == runID:
			return stands.After, "", nil
		case there && !later(sequencer, stands.Sequencer):
			return "", stands.RunID, nil
		}
		next := newest{Version: Version, Key: upload, Sequencer: sequencer, RunID: runID, After: stands.RunID}
		body, err := Encode(key, &next)
		if err != nil {
			return "", "", err
		}
		only := objectstore.Condition{IfNoneMatch: true}
		if there {
			only = objectstore.Condition{IfMatch: obj.ETag}
		}
		_, err = s.Put(ctx, key, body, only)
		if err == nil {
			return next.After, "", nil
		}
		if !errors.Is(err, objectstore.ErrPrecondition) && !IsAbsent(err) {
			return "", "", fmt.Errorf("writing %s: %w", key, err)
		}
	}
	return "", "", fmt.Errorf("writing %s: it keeps changing", key)
}
