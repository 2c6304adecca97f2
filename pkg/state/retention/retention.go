// Package retention finds and deletes the data of old runs: their entries in the run log, their documents, and the templates that were
// uploaded for them.
//
// A deployment is deleted as a whole, under two conditions: all its runs ended before the cutoff, and no lock, rollback journal, sidecar
// or rollout refers to any of them. The run that last changed each stack is therefore kept. If another mode or control plane shares the
// bucket, it is responsible for deleting its own runs.
//
// Find searches everything at once, so that a user can confirm the result. A Pass works in batches, to fit within a Lambda function's
// timeout.
package retention

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// MinAge is the minimum age of any run or template that is deleted. When a client uploads a run request to S3, the event for the upload can
// be redelivered for more than a day. The run's entry in the run log must exist for that long, because it keeps the request from being
// accepted twice.
const MinAge = 48 * time.Hour

// concurrency is how many objects are read or deleted at once.
const concurrency = 16

var (
	runID = lazy.Regexp(layout.RunIDForm)
	// named finds run IDs and template digests in the text of a stored file. A run or template is not deleted while a file refers to it.
	named = lazy.Regexp(layout.RunIDForm + `|[0-9a-f]{64}`)
)

// Found lists the runs and templates that can be deleted.
type Found struct {
	// Runs are the IDs of the runs, oldest first.
	Runs []string `json:"runs"`
	// Templates has the S3 keys of the uploaded CloudFormation templates that can be deleted.
	Templates []string `json:"templates"`
	// Responses has the S3 keys of the responses of custom resources that no run will read.
	Responses []string `json:"responses,omitempty"`
	// Versions has the S3 keys of the versions of stacks that no revert can use any more.
	Versions []string `json:"versions,omitempty"`
	// Bytes is the total size of the objects that would be deleted.
	Bytes int64 `json:"bytes"`
}

// Collection is one garbage collection of old runs and uploaded templates. Find selects what can be deleted, and the Delete method deletes
// it.
type Collection struct {
	Found
	// Warnings says what Delete has left behind.
	Warnings diag.Diagnostics

	objects objectstore.Store
	log     runlog.Store
	// expired maps the ID of each run to be deleted to the run's summary in the run log.
	expired map[string]runlog.Header
	// keys maps the ID of each run to be deleted to the S3 keys of its files.
	keys map[string][]string

	// versions has the objects that Versions names.
	versions []objectstore.Info

	// needed is the set of run IDs and template digests that the scanned files refer to. Those runs and templates must not be deleted.
	needed map[string]bool
	// read maps the S3 key of each file that has already been scanned for references to the file's ETag.
	read map[string]string
	// listNewRuns lists the files of recent runs. Such a run may have started to use a template after the template was selected for deletion.
	listNewRuns func(context.Context) ([]objectstore.Info, error)
}

func newCollection(objects objectstore.Store, log runlog.Store) *Collection {
	return &Collection{
		Found: Found{Runs: []string{}, Templates: []string{}}, objects: objects, log: log,
		expired: map[string]runlog.Header{}, keys: map[string][]string{}, needed: map[string]bool{}, read: map[string]string{},
		listNewRuns: func(ctx context.Context) ([]objectstore.Info, error) {
			return objects.List(ctx, layout.RunFolder.Prefix(), objectstore.Bounds{})
		},
	}
}

// Find finds the runs and templates that are older than age and can be deleted. An age below MinAge is raised to MinAge. Find lists the
// whole bucket. It also finds the late responses of custom resources, whatever age is, because they may contain secrets.
func Find(ctx context.Context, objects objectstore.Store, log runlog.Store, now time.Time, age time.Duration) (*Collection, error) {
	c := newCollection(objects, log)
	before := now.Add(-max(age, MinAge))
	headers, err := log.ListRuns(ctx, runlog.Filter{})
	if err != nil {
		return nil, err
	}
	infos, err := objects.List(ctx, "", objectstore.Bounds{})
	if err != nil {
		return nil, fmt.Errorf("listing the state bucket: %w", err)
	}
	if err := c.scan(ctx, infos, keepsRuns); err != nil {
		return nil, err
	}
	c.chooseRuns(headers, before)
	responses, err := FindLateResponses(ctx, objects, log, now)
	if err != nil {
		return nil, err
	}
	for _, info := range responses {
		c.Responses = append(c.Responses, info.Key)
		c.Bytes += info.Size
	}
	if err := c.findVersions(ctx, infos, now); err != nil {
		return nil, err
	}
	var old []objectstore.Info
	for _, info := range infos {
		if id := runOf(info.Key); c.expired[id].RunID != "" {
			c.keys[id], c.Bytes = append(c.keys[id], info.Key), c.Bytes+info.Size
		}
		if c.isOldTemplate(info, before) {
			old = append(old, info)
		}
	}
	if len(old) == 0 {
		return c, nil
	}
	if err := c.scan(ctx, infos, c.keepsTemplates); err != nil {
		return nil, err
	}
	for _, info := range old {
		if !c.needsTemplate(info.Key) {
			c.Templates, c.Bytes = append(c.Templates, info.Key), c.Bytes+info.Size
		}
	}
	return c, nil
}

func (c *Collection) chooseRuns(newestFirst []runlog.Header, before time.Time) {
	stays := map[string]bool{}
	for _, h := range newestFirst {
		ofRollout := h.Kind != runlog.KindStack && h.Kind != runlog.KindDeployment
		stays[h.Root] = stays[h.Root] || ofRollout || h.Status != runlog.StatusClosed || !h.FinishedAt.Before(before) || c.needed[h.RunID]
	}
	for _, h := range slices.Backward(newestFirst) {
		if !stays[h.Root] {
			c.Runs = append(c.Runs, h.RunID)
			c.expired[h.RunID] = h
		}
	}
}

// runOf returns the ID of the run that an S3 object belongs to, based on the object's key. It returns "" if the object belongs to no run,
// or is part of the run log (the store of each run's status and events).
func runOf(key string) string {
	if r := layout.Lookup(key).Retention; r == layout.WithRun || r == layout.AfterLog {
		return runID().FindString(key)
	}
	return ""
}

func keepsRuns(key string) bool { return layout.Lookup(key).Keeps.Has(layout.KeepsRuns) }

func (c *Collection) keepsTemplates(key string) bool {
	return layout.Lookup(key).Keeps.Has(layout.KeepsTemplates) && c.expired[runOf(key)].RunID == ""
}

// isOldTemplate reports whether an S3 object is an uploaded template that was written before the given time, and that none of the files
// scanned so far refers to.
func (c *Collection) isOldTemplate(info objectstore.Info, before time.Time) bool {
	return layout.Lookup(info.Key).Retention == layout.WhileReferenced && info.LastModified.Before(before) && !c.needsTemplate(info.Key)
}

func (c *Collection) needsTemplate(key string) bool {
	return c.needed[layout.Lookup(key).Value(key, "digest")]
}

// scan reads the files whose S3 key satisfies wanted, and adds the run IDs and template digests that they mention to c.needed. It skips a
// file that it has already read, unless the file has changed.
func (c *Collection) scan(ctx context.Context, infos []objectstore.Info, wanted func(key string) bool) error {
	var keys []string
	for _, info := range infos {
		if wanted(info.Key) && c.read[info.Key] != info.ETag {
			keys = append(keys, info.Key)
			c.read[info.Key] = info.ETag
		}
	}
	var mu sync.Mutex
	return each(keys, func(key string) error {
		obj, err := c.objects.Get(ctx, key)
		found := named().FindAll(obj.Body, -1)
		mu.Lock()
		defer mu.Unlock()
		for _, name := range found {
			c.needed[string(name)] = true
		}
		return err
	})
}

// each runs a function concurrently for every key. It ignores errors about objects that no longer exist.
func each(keys []string, do func(key string) error) error {
	var group errgroup.Group
	group.SetLimit(concurrency)
	for _, key := range keys {
		group.Go(func() error {
			if err := do(key); err != nil && !errors.Is(err, objectstore.ErrNotFound) {
				return fmt.Errorf("%s: %w", key, err)
			}
			return nil
		})
	}
	return group.Wait()
}
