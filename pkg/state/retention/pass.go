package retention

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const (
	// runsPerBatch and filesPerBatch limit how many runs and files the garbage collection handles in one batch.
	runsPerBatch  = 1000
	filesPerBatch = 5000
	// templatesEvery is the minimum time between two searches for unused templates. Such a search is expensive, because it has to read the
	// stored files of all runs.
	templatesEvery = 7 * 24 * time.Hour
	// clockSkew is a safety margin for clock differences between processes.
	clockSkew = time.Hour
	// outliving is how long after the end of a deployment a child run may still be created for it. This happens if the deployment was
	// marked as interrupted while one of its stacks was still starting runs for nested stacks.
	outliving = 24 * time.Hour
)

// These are the phases of a garbage collection pass, in order.
const (
	deletingRuns      = "runs"
	findingTemplates  = "references"
	deletingTemplates = "templates"
)

// Pass is the progress of a control plane's garbage collection, which the caller stores between invocations. Every
// batch is idempotent, so work is simply repeated if its progress was not stored. The zero value has nothing to do.
type Pass struct {
	Phase string `json:"phase,omitempty"`
	// Cutoff limits the pass to runs that ended before this time, and to templates that were written before it.
	Cutoff time.Time `json:"cutoff,omitzero"`
	// Before is a cursor that moves backwards through the run log. Runs created before it have not been examined yet.
	Before time.Time `json:"before,omitzero"`
	// TemplatesAt is when the latest search for templates began.
	TemplatesAt time.Time `json:"templatesAt,omitzero"`
	// Templates holds the S3 keys of old templates to which no reference has been found so far.
	Templates []string `json:"templates,omitempty"`
	// After is the S3 key of the last run file that was scanned for references to templates.
	After string `json:"after,omitempty"`
}

// Done reports whether the pass has nothing left to do.
func (p *Pass) Done() bool { return p.Phase == "" }

// Begin starts a pass that deletes data older than age. If the previous pass is unfinished, that pass continues instead.
func (p *Pass) Begin(now time.Time, age time.Duration) {
	if p.Done() {
		cutoff := now.Add(-max(age, MinAge))
		*p = Pass{Phase: deletingRuns, Cutoff: cutoff, Before: cutoff, TemplatesAt: p.TemplatesAt}
	}
}

// Continue processes batches until the given deadline, and always at least one. It returns the number of runs that it deleted.
func (p *Pass) Continue(ctx context.Context, objects objectstore.Store, log runlog.Store, now func() time.Time, until time.Time) (deleted int, err error) {
	c := newCollection(objects, log)
	c.listNewRuns = func(ctx context.Context) ([]objectstore.Info, error) { return c.listRunsSince(ctx, p.TemplatesAt) }
	if err := c.scanStacks(ctx); err != nil {
		return 0, err
	}
	for !p.Done() {
		switch p.Phase {
		case deletingRuns:
			err = p.deleteRuns(ctx, c, now())
		case findingTemplates:
			err = p.findReferences(ctx, c)
		default:
			err = p.deleteTemplates(ctx, c)
		}
		if err != nil || now().After(until) {
			break
		}
	}
	return len(c.Runs), err
}

// scanStacks reads the stored files of stacks and rollouts, to find the runs that they refer to. Those runs must not be deleted. It skips
// stacks that are stored under a non-default key prefix. They never refer to a control plane's runs, and the control plane's cleanup
// function (the janitor) has no permission to read them.
func (c *Collection) scanStacks(ctx context.Context) error {
	bounds := objectstore.Bounds{Delimiter: layout.HistoryDelimiter, Folders: layout.HistoryFolders()}
	for _, prefix := range []string{layout.DefaultPrefix + "/", layout.SlipwayPrefix} {
		infos, err := c.objects.List(ctx, prefix, bounds)
		if err != nil {
			return fmt.Errorf("listing the state bucket: %w", err)
		}
		if err := c.scan(ctx, infos, keepsRuns); err != nil {
			return err
		}
	}
	return nil
}

// deleteRuns reads the next batch of runs from the run log, and deletes the expired deployments among them.
func (p *Pass) deleteRuns(ctx context.Context, c *Collection, now time.Time) error {
	batch, err := c.log.ListRuns(ctx, runlog.Filter{Before: p.Before, Limit: runsPerBatch})
	if err != nil {
		return err
	}
	if len(batch) == 0 {
		if err := c.collectVersions(ctx, now); err != nil {
			return err
		}
		return p.findOldTemplates(ctx, c, now)
	}
	since := batch[len(batch)-1].CreatedAt
	headers, err := c.deployments(ctx, since, p.Before, p.Cutoff)
	if err != nil {
		return err
	}
	earlier := len(c.Runs)
	c.chooseRuns(headers, p.Cutoff)
	err = each(c.Runs[earlier:], func(id string) error {
		infos, err := c.objects.List(ctx, layout.RunFolder.Key(id), objectstore.Bounds{})
		if err != nil {
			return err
		}
		var keys []string
		for _, info := range infos {
			keys = append(keys, info.Key)
		}
		return c.deleteRun(ctx, c.expired[id], keys)
	})
	if err == nil {
		p.Before = since
	}
	return err
}

// deployments finds the deployments that were created in the period from "since" to "before" and that ended before cutoff. It returns all
// their runs, newest first. It also returns runs from that period whose deployment an interrupted garbage collection has already deleted.
func (c *Collection) deployments(ctx context.Context, since, before, cutoff time.Time) ([]runlog.Header, error) {
	period, err := c.log.ListRuns(ctx, runlog.Filter{Since: since, Before: before})
	if err != nil {
		return nil, err
	}
	// chosen is true for each deployment that ended before the cutoff. It is keyed by the ID of the deployment's top-level run.
	chosen := map[string]bool{}
	end := before
	for _, h := range period {
		if h.RunID == h.Root {
			chosen[h.Root] = h.Status == runlog.StatusClosed && h.FinishedAt.Before(cutoff)
		}
		if chosen[h.Root] && h.FinishedAt.After(end) {
			end = h.FinishedAt
		}
	}
	for _, h := range period {
		if _, known := chosen[h.Root]; known {
			continue
		}
		_, err := c.log.Header(ctx, h.Root)
		if err != nil && !errors.Is(err, runlog.ErrNotFound) {
			return nil, err
		}
		chosen[h.Root] = err != nil
	}
	around, err := c.log.ListRuns(ctx, runlog.Filter{Since: since.Add(-clockSkew), Before: end.Add(outliving)})
	return slices.DeleteFunc(around, func(h runlog.Header) bool { return !chosen[h.Root] }), err
}

// findOldTemplates begins the search for old templates. If no such search is due, it ends the pass.
func (p *Pass) findOldTemplates(ctx context.Context, c *Collection, now time.Time) error {
	if now.Sub(p.TemplatesAt) < templatesEvery {
		p.Phase = ""
		return nil
	}
	infos, err := c.objects.List(ctx, layout.Template.Prefix(), objectstore.Bounds{})
	if err != nil {
		return fmt.Errorf("listing the templates: %w", err)
	}
	for _, info := range infos {
		if c.isOldTemplate(info, p.Cutoff) {
			p.Templates = append(p.Templates, info.Key)
		}
	}
	p.TemplatesAt = now
	p.Phase = findingTemplates
	return nil
}

// findReferences reads the next batch of run documents. Any template that they refer to is excluded from deletion.
func (p *Pass) findReferences(ctx context.Context, c *Collection) error {
	if len(p.Templates) == 0 {
		p.Phase = ""
		return nil
	}
	infos, err := c.objects.List(ctx, layout.RunFolder.Prefix(), objectstore.Bounds{After: p.After, Limit: filesPerBatch})
	if err != nil {
		return fmt.Errorf("listing the documents of runs: %w", err)
	}
	if len(infos) == 0 {
		p.Phase = deletingTemplates
		return nil
	}
	if err := c.scan(ctx, infos, c.keepsTemplates); err != nil {
		return err
	}
	p.Templates = slices.DeleteFunc(p.Templates, c.needsTemplate)
	p.After = infos[len(infos)-1].Key
	return nil
}

func (p *Pass) deleteTemplates(ctx context.Context, c *Collection) error {
	n := min(len(p.Templates), maxTemplatesInMemory)
	if err := c.deleteTemplates(ctx, p.Templates[:n]); err != nil {
		return err
	}
	p.Templates = p.Templates[n:]
	if len(p.Templates) == 0 {
		p.Phase = ""
	}
	return nil
}

// listRunsSince lists the files that runs may have written since the given time. The files are stored by run ID, and a run ID begins with a
// timestamp that is within a day of when the control plane accepted the run. One listing of the recent IDs therefore covers all new runs.
// Each older run that is still unfinished is listed separately.
func (c *Collection) listRunsSince(ctx context.Context, since time.Time) ([]objectstore.Info, error) {
	open, err := c.log.ListRuns(ctx, runlog.Filter{Open: true})
	if err != nil {
		return nil, err
	}
	first := state.DeploymentRunID(since.Add(-MinAge), 0)
	infos, err := c.objects.List(ctx, layout.RunFolder.Prefix(), objectstore.Bounds{After: layout.RunFolder.Key(first)})
	if err != nil {
		return nil, err
	}
	infos = slices.DeleteFunc(infos, func(info objectstore.Info) bool { return info.LastModified.Before(since.Add(-clockSkew)) })
	for _, h := range open {
		if h.RunID >= first {
			continue
		}
		files, err := c.objects.List(ctx, layout.RunFolder.Key(h.RunID), objectstore.Bounds{})
		if err != nil {
			return nil, err
		}
		infos = append(infos, files...)
	}
	return infos, nil
}
