package elasticache

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// cache describes either cache clusters or replication groups, which share one provider implementation. Until a resource of either type is
// available, it has no endpoint and rejects all calls, even tagging.
type cache struct {
	typeName, resource string
	// name and groups are property names. name is the property that holds the cache's name, and groups is the one that lists its security
	// groups.
	name, groups string
	createOnly   []string
	// changes lists sets of properties. Each set is sent in its own modification call, because ElastiCache accepts only one set at a time.
	changes   [][]string
	unhandled map[string]string

	create, modify func(ctx context.Context, c *call, values map[string]any) error
	describe       func(ctx context.Context, c *call) (status string, live sdk.Live, err error)
	remove         func(ctx context.Context, c *call, snapshot *string) error
	// read returns the cache's status and all its properties, including those that need API calls besides the Describe call. It is nil if
	// the Describe call returns every property.
	read func(ctx context.Context, c *call) (status string, live sdk.Live, err error)
}

// sharedSettings lists the properties that are updated in the same way for cache clusters and replication groups.
var sharedSettings = strings.Fields("AutoMinorVersionUpgrade NotificationTopicArn PreferredMaintenanceWindow SnapshotRetentionLimit SnapshotWindow")

// defaults has the values with which a rollback reverts an update that added these properties, if their earlier values were not read. The
// properties keep their values when they are removed from the template (provider.KeptWhenRemoved).
var defaults = map[string]any{"AutoMinorVersionUpgrade": true, "AutomaticFailoverEnabled": false, "MultiAZEnabled": false, "SnapshotRetentionLimit": 0}

const available = "available"

func failed(status string) bool {
	return strings.HasSuffix(status, "failed") || strings.HasPrefix(status, "incompatible")
}

func (k cache) kind() kind {
	facets := []facet{
		{Properties: []string{"CacheParameterGroupName", k.groups}, Created: true, Put: k.declineRemoved},
		tags(k.resource),
	}
	facets[1].Put = k.whenIdle(facets[1].Put)
	for _, names := range k.changes {
		facets = append(facets, facet{Properties: names, Created: true, Defaults: defaults, Put: k.whenIdle(func(ctx context.Context, c *call) error {
			values := c.Changes(names...)
			if topic := "NotificationTopicArn"; slices.Contains(names, topic) && c.Changed(topic) {
				values["NotificationTopicStatus"] = map[bool]string{true: "active", false: "inactive"}[c.Has(topic)]
			}
			keepUpgrade(c, values)
			if len(values) == 0 {
				return nil
			}
			return k.modify(ctx, c, values)
		})})
	}
	return kind{
		Type: k.typeName, Identity: sdk.ByName, CreateOnly: k.createOnly, Unhandled: k.unhandled, Facets: facets, Deadline: 4 * time.Hour,
		Create: func(ctx context.Context, c *call) (string, error) {
			return strings.ToLower(c.Text(k.name)), k.create(ctx, c, c.Given(append(slices.Concat(k.changes...), k.createOnly...)...))
		},
		Find: func(ctx context.Context, c *call) (sdk.Found, error) {
			return sdk.FoundAt(ctx, c, strings.ToLower(c.Text(k.name)), func(ctx context.Context, c *call) (sdk.Live, error) {
				status, live, err := k.describe(ctx, c)
				if err != nil || status != available && !failed(status) {
					return live, cmp.Or(err, sdk.ErrWait)
				}
				return withTags(ctx, c, k.resource, live)
			})
		},
		Stable: func(ctx context.Context, c *call) (sdk.Level, error) {
			switch status, _, err := k.describe(ctx, c); {
			case failed(status):
				return sdk.NotYet, sdk.Broken("the cache is " + status)
			case status != available:
				return sdk.Usable, err
			}
			return sdk.Settled, nil
		},
		Read: func(ctx context.Context, c *call) (sdk.Live, error) {
			read := k.read
			if read == nil {
				read = k.describe
			}
			status, live, err := read(ctx, c)
			if err != nil {
				return live, err
			}
			if status == available {
				// If the cache has become busy since it was described, listing its tags fails with a conflict or NotFound.
				if live, err = withTags(ctx, c, k.resource, live); !errorKinds.IsKind(err, provider.KindNotFound) && !errorKinds.IsKind(err, provider.KindConflict) {
					return live, err
				}
			}
			// The tags can't be read now. Report those in the template or the state, because omitting them would look like drift.
			live.Properties["Tags"] = c.Known("Tags")
			return live, nil
		},
		Snapshots: true,
		Delete: k.whenIdle(func(ctx context.Context, c *call) error {
			if c.FinalSnapshot == "" {
				return k.remove(ctx, c, nil)
			}
			return k.remove(ctx, c, &c.FinalSnapshot)
		}),
		Gone: func(ctx context.Context, c *call) (bool, error) {
			status, _, err := k.describe(ctx, c)
			return status == "deleted", err
		},
	}
}

// keepUpgrade excludes the cache engine version from a rollback, because ElastiCache can't downgrade. After a major upgrade it also
// excludes the parameter group, because the former group is incompatible with the new version.
func keepUpgrade(c *call, values map[string]any) {
	if !c.Undoing || !c.Changed("EngineVersion") {
		return
	}
	delete(values, "EngineVersion")
	c.Irreversible("EngineVersion")
	upgraded, _, _ := strings.Cut(sdk.Text(c.Previous["EngineVersion"]), ".")
	if former, _, _ := strings.Cut(c.Text("EngineVersion"), "."); former != upgraded {
		delete(values, "CacheParameterGroupName")
		c.Irreversible("CacheParameterGroupName")
	}
}

// declineRemoved delegates the update to Cloud Control if it leaves the cache without a parameter group or security groups, because the
// provider does not know the default groups. A cache cluster keeps the groups that are removed from its template, so that is no such update.
func (k cache) declineRemoved(_ context.Context, c *call) error {
	if c.Removed("CacheParameterGroupName") || c.Emptied(k.groups) {
		return sdk.HandOver("the groups of a cache can't be taken away: name the default ones")
	}
	return nil
}

// whenIdle wraps a function that changes the cache, so that it runs only when the cache's status is available or failed. A replication
// group is reported as available even while one of its clusters is being snapshotted. The wrapper therefore also waits and retries if
// ElastiCache says that the cache is not in a valid state to be deleted.
func (k cache) whenIdle(step func(context.Context, *call) error) func(context.Context, *call) error {
	return func(ctx context.Context, c *call) error {
		status, _, err := k.describe(ctx, c)
		if err != nil || status != available && !failed(status) {
			return cmp.Or(err, sdk.ErrBusy)
		}
		if err = step(ctx, c); status == available && sdk.Says(err, "is not in a valid state to be deleted") {
			return sdk.ErrWait
		}
		return err
	}
}
