package elasticache

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/provider/direct"
)

// cache is what clusters and replication groups differ in. Both take no call, not even on their tags, until they are available, and
// have no endpoint before.
type cache struct {
	typeName, resource string
	// name and groups are the properties with its name and its security groups.
	name, groups string
	fixed        []string
	// changes are the properties of each modification: the service takes these groups only one after the other.
	changes   [][]string
	unhandled map[string]string

	create, modify func(ctx context.Context, c *call, values map[string]any) error
	describe       func(ctx context.Context, c *call) (status string, live direct.Live, err error)
	remove         func(ctx context.Context, c *call, snapshot *string) error
	// read is describe with the properties that need further calls. If it is nil, describe returns them all.
	read func(ctx context.Context, c *call) (status string, live direct.Live, err error)
}

// sharedSettings are modified alike in both.
var sharedSettings = strings.Fields("AutoMinorVersionUpgrade NotificationTopicArn PreferredMaintenanceWindow SnapshotRetentionLimit SnapshotWindow")

// defaults are what removed properties become; versions and windows stay as they are.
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
	facets[1].Put = k.atRest(facets[1].Put)
	for _, names := range k.changes {
		facets = append(facets, facet{Properties: names, Created: true, Defaults: defaults, Put: k.atRest(func(ctx context.Context, c *call) error {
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
		Type: k.typeName, Identity: direct.ByName, CreateOnly: k.fixed, Unhandled: k.unhandled, Facets: facets, Deadline: 4 * time.Hour,
		Create: func(ctx context.Context, c *call) (string, error) {
			return strings.ToLower(c.Text(k.name)), k.create(ctx, c, c.Given(append(slices.Concat(k.changes...), k.fixed...)...))
		},
		Find: func(ctx context.Context, c *call) (direct.Found, error) {
			return direct.FoundAt(ctx, c, strings.ToLower(c.Text(k.name)), func(ctx context.Context, c *call) (direct.Live, error) {
				status, live, err := k.describe(ctx, c)
				if err != nil || status != available && !failed(status) {
					return live, cmp.Or(err, direct.ErrWait)
				}
				return withTags(ctx, c, k.resource, live)
			})
		},
		Stable: func(ctx context.Context, c *call) (direct.Level, error) {
			switch status, _, err := k.describe(ctx, c); {
			case failed(status):
				return direct.NotYet, direct.Broken("the cache is " + status)
			case status != available:
				return direct.Usable, err
			}
			return direct.Settled, nil
		},
		Read: func(ctx context.Context, c *call) (direct.Live, error) {
			read := k.read
			if read == nil {
				read = k.describe
			}
			status, live, err := read(ctx, c)
			if err != nil {
				return live, err
			}
			if status == available {
				// One that has become busy since is refused as such, or as not found.
				if live, err = withTags(ctx, c, k.resource, live); !errorKinds.IsKind(err, provider.KindNotFound) && !errorKinds.IsKind(err, provider.KindConflict) {
					return live, err
				}
			}
			live.Properties["Tags"] = c.Known("Tags") // they can't be asked for, and their absence would be drift
			return live, nil
		},
		Snapshots: true,
		Delete: k.atRest(func(ctx context.Context, c *call) error {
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

// keepUpgrade takes the engine's version out of a rollback, because ElastiCache can't downgrade it. After a major upgrade, the former
// parameter group does not fit either.
func keepUpgrade(c *call, values map[string]any) {
	if !c.Undoing || !c.Changed("EngineVersion") {
		return
	}
	delete(values, "EngineVersion")
	upgraded, _, _ := strings.Cut(direct.Text(c.Previous["EngineVersion"]), ".")
	if former, _, _ := strings.Cut(c.Text("EngineVersion"), "."); former != upgraded {
		delete(values, "CacheParameterGroupName")
	}
}

// declineRemoved leaves it to Cloud Control to find the default groups.
func (k cache) declineRemoved(_ context.Context, c *call) error {
	if c.Removed("CacheParameterGroupName") || c.Emptied(k.groups) {
		return direct.HandOver("the groups of a cache can't be taken away: name the default ones")
	}
	return nil
}

// atRest is a step that waits until nothing else goes on. A group is called available while a snapshot of a member is taken, too.
func (k cache) atRest(step func(context.Context, *call) error) func(context.Context, *call) error {
	return func(ctx context.Context, c *call) error {
		status, _, err := k.describe(ctx, c)
		if err != nil || status != available && !failed(status) {
			return cmp.Or(err, direct.ErrWait)
		}
		if err = step(ctx, c); status == available && direct.Says(err, "is not in a valid state to be deleted") {
			return direct.ErrWait
		}
		return err
	}
}
