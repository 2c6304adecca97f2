// Package objects implements the run log of --direct as objects in the state bucket. Anyone who can write to the bucket can follow a run
// from any machine, and can recover a run whose process has died.
//
//	slipway/log/runs/{run id}/run.json                  the run's header and first events, and which record each operation has
//	slipway/log/runs/{run id}/ops/{op id}~{mark}.json   one version of an operation's record
//	slipway/log/runs/{run id}/events/{event id}.json    one event that is not in run.json
//	slipway/log/list/{when}~{run id}~…                  an empty object whose key has the run's time and stack
//	slipway/log/open/{when}~{run id}~…                  the same, until the run is closed
//	slipway/heads/{account}/{region}/{stack}.json       the stack's current run
//
// # The fence
//
// An operation's intent is the record that is written before the provider is called. It must be rejected once the run has been fenced by a
// change of its status or epoch. An object store has no transactions across objects, so each run has one authoritative object. That object
// holds the header, plus the version and key of each operation's record. PutOp first writes the record under a unique key, where no reader
// looks. It then updates the run's object with If-Match to refer to the record. A fence updates the same object, so fences and intents are
// strictly ordered. An intent after the fence is rejected, and an intent before the fence is visible to every later reader. A crash
// between PutOp's two writes leaves only an unreferenced object.
//
// Every step rewrites the run's object. Storing the operation records separately keeps that object small, at about 90 bytes per operation.
// Writers in one process don't compete for the object: changes that arrive during a write are batched into the next write (batcher.go).
//
// Except in forget.go, the package deletes nothing but entries in the list of open runs. An S3 lifecycle rule can expire the objects under
// slipway/log, provided that no open run is older than the rule's expiration age.
package objects

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/behind"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/once"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Prefix is the key prefix of all objects that a lifecycle rule may expire by age.
const Prefix = layout.LogPrefix

var (
	listPrefix = layout.LogList.Prefix()
	openPrefix = layout.LogOpen.Prefix()
)

// parallel is how many objects one call reads or writes at once.
const parallel = 16

// Store is a runlog.Store in an object store. It is safe for concurrent use and must not be copied.
type Store struct {
	Objects objectstore.Store
	// Behind must be set if Objects is a write-behind store, and is that same store. The runs that this process creates are then changed
	// in memory, and written in the background.
	Behind *behind.Store
	// Clock is used for the delays between retries. Nil means the real clock.
	Clock clock.Clock

	// Mark is an optional function that generates a unique ID for each write. If it is nil, the IDs are random.
	Mark func(of string) string

	mu             sync.Mutex
	batchers       map[string]*batcher // keyed by run ID
	immutableCache once.Memory         // caches the immutable objects that this process wrote or read
}

var _ runlog.Store = (*Store)(nil)

// runDocument is the content of run.json, the main S3 object of a run. It holds the run's status, and says which record of each operation
// is current.
type runDocument struct {
	Version int           `json:"v"` // the version of this format
	Header  runlog.Header `json:"header"`
	// HeaderVersion holds the value of Header.Version, which the store uses to detect conflicting updates.
	HeaderVersion int64 `json:"headerVersion"`
	// HeaderMark is the unique ID of the call that wrote the header.
	HeaderMark string `json:"headerMark"`
	// Ops are the operations by id.
	Ops map[string]opEntry `json:"ops,omitempty"`
	// End is the run's final event. It is set if the process that executed the run also closed it, so that a single write stores the result,
	// the event and the status. The event is also written as a separate object afterwards.
	End json.RawMessage `json:"end,omitempty"`
	// Events holds the first events that the executing process wrote, keyed by ID, up to a total of inlineBytes. These events are not stored
	// as separate objects.
	Events map[string]json.RawMessage `json:"events,omitempty"`
}

// documentVersion increases when a field changes its meaning.
const documentVersion = 1

// documents is the format of runDocument and headDocument.
var documents = format.Document{Member: "v", Newest: documentVersion}

// opEntry is an operation's entry in run.json. It identifies the separate S3 object that has the operation's current record.
type opEntry struct {
	Version int64 `json:"v"`
	// Mark identifies the call that wrote the record, and is part of the record's key.
	Mark string `json:"mark"`
}

func runKey(runID string) string { return layout.LogHeader.Key(escape(runID)) }

func headKey(s addrs.StackRef) string {
	return layout.StackHead.Key(escape(s.Account), escape(s.Region), escape(s.Name))
}

// CreateRun implements runlog.Store. It adds the run to the lists of runs before it writes the run's object. If it crashes in between,
// readers skip the entry without a run. In the other order, a crash would leave a run that no listing finds.
func (s *Store) CreateRun(ctx context.Context, h runlog.Header) (runlog.Header, error) {
	if h.RunID == "" {
		return runlog.Header{}, errors.New("creating a run: it has no run id")
	}
	mark := s.newWriteID(h.RunID)
	h.Version = 1
	doc := runDocument{Version: documentVersion, Header: h, HeaderVersion: 1, HeaderMark: mark}
	body, err := documents.Encode(doc)
	if err == nil {
		err = s.putListEntries(ctx, h)
	}
	if err != nil {
		return runlog.Header{}, fmt.Errorf("creating run %s: %w", h.RunID, err)
	}
	if s.Behind != nil && h.Parent != "" {
		s.Behind.SetParent(h.RunID, h.Parent)
	}
	etag, err := s.Objects.Put(ctx, runKey(h.RunID), body, objectstore.Condition{IfNoneMatch: true})
	if errors.Is(err, objectstore.ErrPrecondition) {
		// This call may have created the existing object, if the response to its first request was lost.
		doc, _, readErr := s.read(ctx, h.RunID)
		switch {
		case readErr != nil:
			err = readErr
		case doc.HeaderMark == mark:
			err = nil
		default:
			err = runlog.ErrExists
		}
	}
	if err != nil {
		return runlog.Header{}, fmt.Errorf("creating run %s: %w", h.RunID, err)
	}
	s.batcher(h.RunID).begin(doc, etag)
	return h, nil
}

// read returns a run's run.json file and its ETag, or runlog.ErrNotFound.
func (s *Store) read(ctx context.Context, runID string) (runDocument, string, error) {
	obj, err := s.Objects.Get(ctx, runKey(runID))
	if errors.Is(err, objectstore.ErrNotFound) {
		return runDocument{}, "", runlog.ErrNotFound
	}
	if err != nil {
		return runDocument{}, "", err
	}
	var doc runDocument
	if err := documents.Decode(obj.Key, obj.Body, &doc); err != nil {
		return runDocument{}, "", err
	}
	if doc.Header.RunID == "" {
		return runDocument{}, "", &format.DamagedError{File: obj.Key, Version: doc.Version, Reason: "it has no field header.runId"}
	}
	doc.Header.Version = doc.HeaderVersion
	return doc, obj.ETag, nil
}

// Header implements runlog.Store.
func (s *Store) Header(ctx context.Context, runID string) (runlog.Header, error) {
	doc, _, err := s.read(ctx, runID)
	if err != nil {
		return runlog.Header{}, fmt.Errorf("reading run %s: %w", runID, err)
	}
	return doc.Header, nil
}

// UncachedHeader implements runlog.Store.
func (s *Store) UncachedHeader(ctx context.Context, runID string) (runlog.Header, error) {
	return s.Header(ctx, runID)
}

// UpdateHeader implements runlog.Store.
func (s *Store) UpdateHeader(ctx context.Context, h runlog.Header) (runlog.Header, error) {
	if h.RunID == "" {
		return runlog.Header{}, errors.New("updating a run: it has no run id")
	}
	read := h.Version
	mark := s.newWriteID(h.RunID)
	h.Version = read + 1
	d := s.batcher(h.RunID)
	submit := d.submit
	// In two cases, the run's header must be stored before this call returns, instead of in the background. First, the status SETTLING
	// means that the run is being recovered, and must lock out the processes that were executing it. Second, h.Moving lists the stacks
	// whose state files the run is moving, and recovery must find those moves after a crash.
	if h.Status == runlog.StatusSettling || len(h.Moving) > 0 {
		submit = d.submitAndFlush
	}
	// The variable is atomic, because the callback below may run on another caller's goroutine.
	var end atomic.Pointer[json.RawMessage]
	err := submit(ctx, func() {}, func(doc *runDocument) (done bool, err error) {
		end.Store(new(doc.End))
		switch {
		case doc.HeaderMark == mark:
			return true, nil
		case doc.HeaderVersion < read:
			return false, outdatedError{runlog.ErrConflict}
		case doc.HeaderVersion != read:
			return false, runlog.ErrConflict
		}
		doc.Header = h
		doc.HeaderVersion = h.Version
		doc.HeaderMark = mark
		return false, nil
	})
	if err == nil && h.Status == runlog.StatusClosed {
		if body := *end.Load(); body != nil {
			// This write stores a separate copy of the run's final event. If it fails, readers still find the event in run.json.
			_, _ = s.Objects.Put(ctx, eventKey(h.RunID, endID), body, objectstore.Condition{IfNoneMatch: true})
		}
		s.dropBatcher(h.RunID)
		s.unlistOpen(ctx, h)
	}
	if err != nil {
		return runlog.Header{}, fmt.Errorf("updating run %s: %w", h.RunID, err)
	}
	return h, nil
}

// headDocument identifies the current run of a stack.
type headDocument struct {
	RunID string `json:"runId"`
}

// SetHead implements runlog.Store.
func (s *Store) SetHead(ctx context.Context, stack addrs.StackRef, runID string) error {
	body, err := documents.Encode(headDocument{RunID: runID})
	if err == nil {
		_, err = s.Objects.Put(ctx, headKey(stack), body, objectstore.Condition{})
	}
	if err != nil {
		return fmt.Errorf("recording run %s as the head of stack %s: %w", runID, stack.Name, err)
	}
	return nil
}

// Head implements runlog.Store.
func (s *Store) Head(ctx context.Context, stack addrs.StackRef) (string, error) {
	var head headDocument
	obj, err := s.Objects.Get(ctx, headKey(stack))
	if errors.Is(err, objectstore.ErrNotFound) {
		return "", nil
	}
	if err == nil {
		err = documents.Decode(obj.Key, obj.Body, &head)
	}
	if err != nil {
		return "", fmt.Errorf("reading the head of stack %s: %w", stack.Name, err)
	}
	return head.RunID, nil
}

func (s *Store) clock() clock.Clock {
	return cmp.Or[clock.Clock](s.Clock, clock.Real{})
}

// newWriteID returns a unique ID to store with a write. If the response is lost, the caller can recognize its own write by that ID.
func (s *Store) newWriteID(of string) string {
	if s.Mark != nil {
		return s.Mark(of)
	}
	var b [8]byte
	_, _ = rand.Read(b[:]) // never fails
	return hex.EncodeToString(b[:])
}

const safeChars = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_."

// escape encodes one part of a key, replacing special bytes with %XX. "~" and "/" separate the parts.
func escape(part string) string {
	var b strings.Builder
	for i := range len(part) {
		if c := part[i]; strings.IndexByte(safeChars, c) >= 0 {
			b.WriteByte(c)
		} else {
			fmt.Fprintf(&b, "%%%02X", c)
		}
	}
	return b.String()
}

// unescape is the inverse of escape.
func unescape(part string) (string, error) {
	var b strings.Builder
	for i := 0; i < len(part); i++ {
		if part[i] != '%' {
			b.WriteByte(part[i])
			continue
		}
		if i+2 >= len(part) {
			return "", fmt.Errorf("%q is not a valid part of a key", part)
		}
		c, err := hex.DecodeString(part[i+1 : i+3])
		if err != nil {
			return "", fmt.Errorf("%q is not a valid part of a key", part)
		}
		b.Write(c)
		i += 2
	}
	return b.String(), nil
}
