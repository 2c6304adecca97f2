package retention

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

func (c *Collection) findVersions(ctx context.Context, listing []objectstore.Info, now time.Time) (err error) {
	if c.versions, err = deployed.Needless(ctx, c.objects, listing, now); err != nil {
		return err
	}

	for _, info := range c.versions {
		c.Versions = append(c.Versions, info.Key)
		c.Bytes += info.Size
	}
	return nil
}

func (c *Collection) deleteVersions(ctx context.Context) error {
	return parallel.Each(c.versions, func(info objectstore.Info) error {
		err := c.objects.Delete(ctx, info.Key, objectstore.Condition{IfMatch: info.ETag})
		if errors.Is(err, objectstore.ErrNotFound) || errors.Is(err, objectstore.ErrPrecondition) {
			return nil
		}
		return err
	})
}

// collectVersions deletes the needless versions of a control plane's stacks.
func (c *Collection) collectVersions(ctx context.Context, now time.Time) error {
	listing, err := c.objects.List(ctx, layout.Version.Prefix(layout.DefaultPrefix), objectstore.Bounds{})
	if err != nil {
		return fmt.Errorf("listing the versions: %w", err)
	}

	if err := c.findVersions(ctx, listing, now); err != nil {
		return err
	}
	return c.deleteVersions(ctx)
}
