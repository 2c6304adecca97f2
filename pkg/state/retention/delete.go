package retention

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// maxTemplatesInMemory is how many templates are kept in memory while they are deleted.
const maxTemplatesInMemory = 4 * concurrency

// Delete deletes the responses, versions, runs and templates that Find selected.
func (c *Collection) Delete(ctx context.Context) error {
	erasing := &objectstore.ErasingStore{Store: c.objects}
	if err := EraseResponses(ctx, erasing, c.Responses...); err != nil {
		return err
	}
	if erasing.Failure != nil {
		c.Warnings = append(c.Warnings, objectstore.EraseWarning(LateResponses, erasing.Failure))
	}
	if err := c.deleteVersions(ctx); err != nil {
		return err
	}
	for _, id := range c.Runs {
		if err := c.deleteRun(ctx, c.expired[id], c.keys[id]); err != nil {
			return err
		}
	}
	for some := range slices.Chunk(c.Templates, maxTemplatesInMemory) {
		if err := c.deleteTemplates(ctx, some); err != nil {
			return err
		}
	}
	c.Templates = slices.DeleteFunc(c.Templates, c.needsTemplate)
	return nil
}

// deleteRun deletes a run and the objects with the given keys. It deletes the run's entry in the run log last, so that the next search
// still finds the run if the deletion is interrupted.
func (c *Collection) deleteRun(ctx context.Context, h runlog.Header, keys []string) error {
	var documents, overflow []string
	for _, key := range keys {
		if layout.Lookup(key).Retention == layout.AfterLog {
			overflow = append(overflow, key)
		} else {
			documents = append(documents, key)
		}
	}
	drop := func(key string) error { return c.objects.Delete(ctx, key, objectstore.Condition{}) }
	if err := each(documents, drop); err != nil {
		return err
	}
	if err := c.log.Forget(ctx, h); err != nil {
		return err
	}
	return each(overflow, drop)
}

// deleteTemplates deletes uploaded templates that no run uses. A new run can start to use one at any moment, because a client does not
// upload a template that already exists. deleteTemplates therefore checks for new runs both before and after the deletion. If the second
// check finds that a deleted template is in use, deleteTemplates uploads it again.
func (c *Collection) deleteTemplates(ctx context.Context, keys []string) error {
	rescan := func() error {
		infos, err := c.listNewRuns(ctx)
		return cmp.Or(err, c.scan(ctx, infos, c.keepsTemplates))
	}
	if err := rescan(); err != nil {
		return err
	}
	ctx = context.WithoutCancel(ctx)
	var bodies sync.Map
	failed := each(slices.DeleteFunc(slices.Clone(keys), c.needsTemplate), func(key string) error {
		obj, err := c.objects.Get(ctx, key)
		if err != nil {
			return err
		}
		bodies.Store(key, obj.Body)
		return c.objects.Delete(ctx, key, objectstore.Condition{})
	})
	scanErr := rescan()
	return errors.Join(failed, scanErr, each(keys, func(key string) (err error) {
		if body, deleted := bodies.Load(key); deleted && (scanErr != nil || c.needsTemplate(key)) {
			_, err = c.objects.Put(ctx, key, body.([]byte), objectstore.Condition{})
		}
		return err
	}))
}
