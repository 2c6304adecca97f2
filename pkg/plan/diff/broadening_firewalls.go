package diff

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// firewalls finds the resources that lose their web ACL because the association is deleted, or moves to another resource.
type firewalls struct {
	rec *state.Record
	// attached has the ARNs and the logical IDs of the resources to which the changes attach a web ACL.
	attached map[string]bool
	// deleted has the logical IDs of the resources that the changes delete from AWS.
	deleted map[string]bool
}

func firewallsOf(changes []Change, rec *state.Record, desired func(logicalID string) map[string]any) firewalls {
	f := firewalls{rec: rec, attached: map[string]bool{}, deleted: map[string]bool{}}
	for _, c := range changes {
		if c.Action == ActionDelete && !c.Retain && c.Leftover == "" {
			f.deleted[c.LogicalID] = true
		}
		if property := resourcetype.FirewallTarget(c.Type); property != "" && c.Action != ActionDelete {
			target := desired(c.LogicalID)[property]
			f.attached[readable(target)] = true
			for _, ref := range intrinsic.HasUnknown(target) {
				f.attached[topLevel(ref)] = true
			}
		}
	}
	return f
}

// lost returns the gain of the resource from which a change detaches a web ACL. was is the entry of the changed resource.
func (f firewalls) lost(c Change, was *state.Resource) []remainder {
	property := resourcetype.FirewallTarget(was.ResourceType)
	if property == "" || c.Retain {
		return nil
	}
	arn := readable(was.Properties[property])
	if f.attached[arn] {
		return nil
	}

	// The ARN of an API's stage ends with its name. A resource of another stack can only be followed to its replacement.
	local := false
	for _, id := range was.Dependencies {
		r := f.rec.Resources[id]
		if r == nil || !(strings.HasSuffix("/"+arn, "/"+r.PhysicalID) || slices.Contains(jsonvalue.Texts(r.Attributes), arn)) {
			continue
		}
		if f.deleted[id] || f.attached[id] {
			return nil
		}
		local = true
	}
	follows := slices.ContainsFunc(c.Changes, func(pc PropertyChange) bool { return pc.Path == property && pc.Cause != "" })
	if follows && !local {
		return nil
	}
	return []remainder{lostGuard(resourcetype.WithoutFirewall, property, arn)}
}
