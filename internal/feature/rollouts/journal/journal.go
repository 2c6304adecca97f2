// Package journal keeps how far a rollout has come: the calls that were answered, the events that came of them, and what is under
// way. All three move in one conditional write, so of two who record call n of a step one is refused, and no event is without its
// call.
//
// It is stored in pages, so that a replay reads few objects. The last page is written again, on condition that it is the one that was
// read, until it is full; then the next one is made, on condition that there is none.
package journal

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/internal/feature/rollouts/order"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/story"
	"github.com/slipway-cdk/slipway/pkg/format"
	"github.com/slipway-cdk/slipway/pkg/objectstore"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

const (
	// fullPage is the size from which a page stays as it is, in bytes.
	fullPage = 32 << 10
	// abreast is how many pages are read at once, and tries how often one is written before a failure counts: what a function has
	// answered is known to nobody else.
	abreast = 32
	tries   = 4
)

// ErrOvertaken: somebody else has written the journal since it was read.
var ErrOvertaken = errors.New("another process has continued the rollout")

// Entry is a call that was answered.
type Entry struct {
	Seq int `json:"seq"`
	// Step is the position of the step that has made it, and At where in the program.
	Step []int  `json:"step,omitempty"`
	At   string `json:"at"`
	rollout.Record
}

// Pending is the call after the last entry, once it has been begun.
type Pending struct {
	Since time.Time `json:"since"`
	// Run is the run that does its work, and Carrier the execution that has asked for that.
	Run     string `json:"run,omitempty"`
	Carrier string `json:"carrier,omitempty"`
	// Lease is taken before a function is called. With one that has ended nobody knows what has become of the call.
	Lease *runlog.Lease `json:"lease,omitempty"`
}

// Head is what is under way.
type Head struct {
	Pending *Pending `json:"pending,omitempty"`
	// Logged and Sent count the events that the run log has, and that the receiver has or will never get.
	Logged int `json:"logged"`
	Sent   int `json:"sent"`
	// Away is since when the receiver has not answered, and Retry when it is tried again.
	Away  time.Time `json:"away,omitzero"`
	Retry time.Time `json:"retry,omitzero"`
	// Walked: the program has ended. Partial: something was left undone that has not ended it.
	Walked  bool `json:"walked,omitempty"`
	Partial bool `json:"partial,omitempty"`
}

type page struct {
	Writer  string        `json:"writer"`
	Entries []Entry       `json:"entries"`
	Events  []story.Event `json:"events"`
	Head    Head          `json:"head"`
}

// Journal is that of one rollout, as one reader has it. Entries and Events are only ever appended to.
type Journal struct {
	Entries []Entry
	Events  []story.Event
	Head

	objects        objectstore.Store
	prefix, writer string
	// The page that is written next: its number, its ETag where it stands, and how many entries and events come before it.
	number          int
	etag            string
	entries, events int
	// saved is that page when there is nothing to save.
	saved []byte
}

// Load reads the journal under a prefix. writer tells this reader's writes from all others.
func Load(ctx context.Context, objects objectstore.Store, prefix, writer string) (*Journal, error) {
	j := &Journal{objects: objects, prefix: prefix, writer: writer}
	infos, err := objects.List(ctx, prefix)
	if err != nil {
		return nil, fmt.Errorf("listing %s: %w", prefix, err)
	}
	stored := make([]objectstore.Object, len(infos))
	var reading errgroup.Group
	reading.SetLimit(abreast)
	for i, info := range infos {
		reading.Go(func() (err error) {
			stored[i], err = objects.Get(ctx, info.Key)
			return err
		})
	}
	if err := reading.Wait(); err != nil {
		return nil, fmt.Errorf("reading %s: %w", prefix, err)
	}
	for _, obj := range stored {
		var p page
		if obj.Key != j.key() {
			return nil, &format.DamagedError{File: j.key(), Reason: "the journal has a gap there"}
		}
		if err := order.Documents.Decode(obj.Key, obj.Body, &p); err != nil {
			return nil, err
		}
		j.Entries, j.Events, j.Head = append(j.Entries, p.Entries...), append(j.Events, p.Events...), p.Head
		j.stands(obj.Body, obj.ETag)
	}
	j.saved, err = j.encode()
	return j, err
}

func (j *Journal) key() string { return fmt.Sprintf("%s%06d.json", j.prefix, j.number) }

func (j *Journal) encode() ([]byte, error) {
	return order.Documents.Encode(page{j.writer, j.Entries[j.entries:], j.Events[j.events:], j.Head})
}

// stands notes that the journal is stored up to here.
func (j *Journal) stands(body []byte, etag string) {
	if j.etag = etag; len(body) >= fullPage {
		j.number, j.etag, j.entries, j.events = j.number+1, "", len(j.Entries), len(j.Events)
	}
}

// Save stores what has changed. After an error the journal has to be loaded again.
func (j *Journal) Save(ctx context.Context) error {
	body, err := j.encode()
	if err != nil || bytes.Equal(body, j.saved) {
		return err
	}
	for try := 1; ; try++ {
		etag, err := j.put(ctx, body)
		if err == nil {
			j.stands(body, etag)
			j.saved, err = j.encode()
			return err
		}
		if try == tries || errors.Is(err, ErrOvertaken) {
			return fmt.Errorf("writing %s: %w", j.key(), err)
		}
	}
}

func (j *Journal) put(ctx context.Context, body []byte) (string, error) {
	etag, err := j.objects.Put(ctx, j.key(), body, objectstore.Condition{IfNoneMatch: j.etag == "", IfMatch: j.etag})
	if !errors.Is(err, objectstore.ErrPrecondition) {
		return etag, err
	}
	// It may be this very write, whose answer was lost.
	obj, err := j.objects.Get(ctx, j.key())
	if err == nil && !bytes.Equal(obj.Body, body) {
		err = ErrOvertaken
	}
	return obj.ETag, err
}

// Replay returns the answers.
func (j *Journal) Replay() rollout.Replay {
	out := make(rollout.Replay, len(j.Entries))
	for i, e := range j.Entries {
		out[i] = e.Record
	}
	return out
}
