package runstore

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// InboxLine orders the uploads to one key of an inbox. It is slipway/inbox/{hash of the key}.json. EventBridge delivers the events of
// uploads in any order and more than once, so the order comes from S3's sequencers.
//
// An upload joins the line, is admitted, and then either begins or is superseded. Each of these is a conditional write of the whole line,
// so an upload never does both.
type InboxLine struct {
	Version int    `json:"version"`
	Key     string `json:"key"`
	// Sequencer and RunID are those of the newest upload, and After is the run before it. Release 0.3.0 stores nothing else.
	Sequencer string `json:"sequencer"`
	RunID     string `json:"runId"`
	After     string `json:"after,omitempty"`
	// Uploads are sorted from the oldest to the newest.
	Uploads []InboxUpload `json:"uploads,omitempty"`
}

// InboxUpload is one upload in an InboxLine.
type InboxUpload struct {
	RunID     string `json:"runId"`
	Sequencer string `json:"sequencer"`
	// Stacks identifies the stacks of an admitted upload.
	Stacks []string `json:"stacks,omitempty"`
	// Legacy is true for an upload that an earlier release has admitted. Its stacks are not known, and it is never superseded.
	Legacy bool `json:"legacy,omitempty"`
	Begun  bool `json:"begun,omitempty"`
	// Successor is the run of the newer upload that has superseded this one.
	Successor string `json:"successor,omitempty"`
	// EndedBy is when a later upload has found this one's run closed.
	EndedBy time.Time `json:"endedBy,omitzero"`
}

// remembered is how long a line keeps an upload that has ended, to compare late events with it. An event stays in the dead-letter queue
// for at most 14 days.
const remembered = 15 * 24 * time.Hour

// later reports whether sequencer a is later than b. Sequencers are hexadecimal numbers, and the shorter one is padded with zeros on the
// left (https://docs.aws.amazon.com/AmazonS3/latest/userguide/notification-content-structure.html).
func later(a, b string) bool {
	n := max(len(a), len(b))
	fill := func(s string) string { return strings.Repeat("0", n-len(s)) + strings.ToUpper(s) }
	return fill(a) > fill(b)
}

// covers reports whether u has all stacks of another admitted upload.
func (u InboxUpload) covers(other InboxUpload) bool {
	lacks := func(stack string) bool { return !slices.Contains(u.Stacks, stack) }
	return len(other.Stacks) > 0 && (u.Legacy || !slices.ContainsFunc(other.Stacks, lacks))
}

// Find returns a run's upload with those before and after it. own is nil if the run is not in the line.
func (l *InboxLine) Find(runID string) (older []InboxUpload, own *InboxUpload, newer []InboxUpload) {
	i := slices.IndexFunc(l.Uploads, func(u InboxUpload) bool { return u.RunID == runID })
	if i < 0 {
		return nil, nil, nil
	}
	return l.Uploads[:i], &l.Uploads[i], l.Uploads[i+1:]
}

// Join adds an upload at its place, and returns the run of the upload before it. If another run has the same upload, it returns that run
// as instead. It is idempotent.
func (l *InboxLine) Join(runID, sequencer string) (after, instead string) {
	at := 0
	for ; at < len(l.Uploads) && later(sequencer, l.Uploads[at].Sequencer); at++ {
		after = l.Uploads[at].RunID
	}
	switch {
	case at == len(l.Uploads):
		l.Sequencer = sequencer
		l.RunID = runID
		l.After = after
	case l.Uploads[at].RunID == runID:
		return after, ""
	case !later(l.Uploads[at].Sequencer, sequencer):
		return "", l.Uploads[at].RunID
	}
	l.Uploads = slices.Insert(l.Uploads, at, InboxUpload{RunID: runID, Sequencer: sequencer})
	return after, ""
}

// Admit records the stacks of an upload, and supersedes every upload that has not begun and that a newer one covers. That may be the
// upload itself, if its event is late. It is idempotent.
func (l *InboxLine) Admit(runID string, stacks []string) {
	older, own, newer := l.Find(runID)
	if own == nil {
		return
	}
	own.Stacks = stacks
	for _, u := range slices.Backward(newer) {
		own.yieldTo(u)
	}
	for i := range older {
		older[i].yieldTo(*own)
	}
}

func (u *InboxUpload) yieldTo(newer InboxUpload) {
	if !u.Begun && u.Successor == "" && newer.covers(*u) {
		u.Successor = newer.RunID
	}
}

// Overtaker returns the run of a newer upload that has begun and shares a stack with a run's upload, or "". That happens only if the
// event of the older upload is late.
func (l *InboxLine) Overtaker(runID string) string {
	_, own, newer := l.Find(runID)
	for _, u := range newer {
		if u.Begun && !own.Begun && slices.ContainsFunc(u.Stacks, func(stack string) bool { return slices.Contains(own.Stacks, stack) }) {
			return u.RunID
		}
	}
	return ""
}

// Prune drops the uploads that have ended and that can no longer decide anything about a late event.
func (l *InboxLine) Prune(now time.Time) {
	var kept []InboxUpload
	for i, u := range l.Uploads {
		replaces := func(newer InboxUpload) bool { return newer.covers(u) && (newer.Begun || !u.Begun) }
		matters := (u.Legacy || len(u.Stacks) > 0) && !slices.ContainsFunc(l.Uploads[i+1:], replaces)
		if u.EndedBy.IsZero() || matters && now.Sub(u.EndedBy) < remembered {
			kept = append(kept, u)
		}
	}
	l.Uploads = kept
}

// UpdateInboxLine applies change to the line of an inbox's key, and stores the result unless it is the same. It calls change again after
// a conflict.
func UpdateInboxLine(ctx context.Context, s objectstore.Store, clk clock.Clock, upload string, change func(*InboxLine) error) (line InboxLine, _ error) {
	key := lineKey(upload)
	err := objectstore.Shared{Store: s, Key: key, Clock: clk, Attempts: 10}.Update(ctx, func() (_ []byte, _ string, err error) {
		var obj objectstore.Object
		line, obj, err = readInboxLine(ctx, s, upload)
		if err == nil {
			err = change(&line)
		}
		if err != nil {
			return nil, "", err
		}
		body, err := Encode(key, &line)
		if err != nil || bytes.Equal(body, obj.Body) {
			return nil, "", err
		}
		return body, obj.ETag, nil
	})
	return line, err
}

// SuccessorOf returns the run that has superseded a run's upload to an inbox's key, or "".
func SuccessorOf(ctx context.Context, s objectstore.Store, upload, runID string) (string, error) {
	line, _, err := readInboxLine(ctx, s, upload)
	if _, own, _ := line.Find(runID); own != nil {
		return own.Successor, err
	}
	return "", err
}

func lineKey(upload string) string {
	sum := sha256.Sum256([]byte(upload))
	return layout.NewestUpload.Key(hex.EncodeToString(sum[:]))
}

func readInboxLine(ctx context.Context, s objectstore.Store, upload string) (InboxLine, objectstore.Object, error) {
	key := lineKey(upload)
	line := InboxLine{Version: Version, Key: upload}
	obj, err := s.Get(ctx, key)
	if IsAbsent(err) {
		return line, objectstore.Object{}, nil
	}
	if err != nil {
		return line, obj, fmt.Errorf("reading %s: %w", key, err)
	}
	if err := Decode(key, obj.Body, &line); err != nil || len(line.Uploads) > 0 {
		return line, obj, err
	}
	for _, u := range []InboxUpload{{RunID: line.After}, {RunID: line.RunID, Sequencer: line.Sequencer}} {
		if u.RunID != "" {
			u.Legacy = true
			u.Begun = true
			line.Uploads = append(line.Uploads, u)
		}
	}
	return line, obj, nil
}
