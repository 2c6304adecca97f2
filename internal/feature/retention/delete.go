package retention

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/objectstore"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// Delete deletes what was found. A run goes after its documents, so the next search finds the rest of what was interrupted.
func (c *Collection) Delete(ctx context.Context) error {
	log, err := runlog.ForgetterOf(c.log)
	if err != nil {
		return err
	}
	drop := func(key string) error { return c.objects.Delete(ctx, key, objectstore.Condition{}) }
	for _, id := range c.Runs {
		var documents, overflow []string
		for _, key := range c.keys[id] {
			if strings.HasPrefix(key, runsPrefix+id+"/log/") { // the run log needs it for as long as it has the run
				overflow = append(overflow, key)
			} else {
				documents = append(documents, key)
			}
		}
		if err := each(documents, drop); err != nil {
			return err
		}
		if err := log.Forget(ctx, c.going[id]); err != nil {
			return err
		}
		if err := each(overflow, drop); err != nil {
			return err
		}
	}
	for some := range slices.Chunk(c.Templates, 4*abreast) {
		if err := c.deleteTemplates(ctx, some); err != nil {
			return err
		}
	}
	c.Templates = slices.DeleteFunc(c.Templates, c.needsTemplate)
	return nil
}

// deleteTemplates looks at new runs before and after: who submits a template that is there does not write it again. What one of them
// has come to need in between is put back.
func (c *Collection) deleteTemplates(ctx context.Context, keys []string) error {
	again := func() error {
		infos, err := c.objects.List(ctx, runsPrefix)
		return cmp.Or(err, c.learn(ctx, infos, c.keepsTemplates))
	}
	if err := again(); err != nil {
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
	unsure := again()
	return errors.Join(failed, unsure, each(keys, func(key string) (err error) {
		if body, deleted := bodies.Load(key); deleted && (unsure != nil || c.needsTemplate(key)) {
			_, err = c.objects.Put(ctx, key, body.([]byte), objectstore.Condition{})
		}
		return err
	}))
}
