package planner

import (
	"maps"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// asPreview returns the template that a preview deploys. It retains nothing that the preview creates, and lacks the settings of the whole
// region or account. If the stack has nothing else, a replacement needs no consent.
func (c *comparison) asPreview(t *template.Template) (*template.Template, error) {
	group := c.req.Options.Group
	if !group.Preview {
		return t, nil
	}
	if c.plan.isNew && !c.at.nested && !strings.Contains(strings.ToLower(c.stack.Name), group.Name) {
		c.add(diag.Diagnostics{{
			Severity: diag.Warning, Code: "preview_stack_name", Summary: "the name of stack " + c.stack.Name + " lacks that of preview " + group.Name,
			Detail: "it is destroyed with all its data when the preview expires", Next: "If it is meant to stay, deploy it without --preview.",
		}})
	}
	foreign := c.forgetRetention()
	if len(foreign) == 0 {
		c.req.Options.Replace = true
		c.req.Options.ForceStatefulRecreation = true
	}
	document := format.Clone(t.Document)
	resources, _ := document["Resources"].(map[string]any)
	edited := *t
	edited.Document = document
	for _, id := range t.Order {
		switch r, _ := resources[id].(map[string]any); {
		case foreign[id]:
		case c.isSharedSetting(t.Resources[id].Type) && t.Live(id, c.facts.Conditions):
			// A handle creates nothing, and keeps the references and dependencies valid.
			resources[id] = map[string]any{"Type": resourcetype.WaitConditionHandle}
			c.add(diag.Diagnostics{{
				Severity: diag.Warning, Code: "preview_shared_setting", LogicalID: id, Summary: "the preview leaves " + t.Resources[id].Type + " alone",
				Detail: "it is a setting of the whole region or account, so a placeholder takes its place",
			}})
		default:
			delete(r, "DeletionPolicy")
			delete(r, "UpdateReplacePolicy")
		}
	}
	body, err := edited.Encode()
	if err != nil {
		return nil, err
	}
	return template.Parse(body)
}

// forgetRetention drops the policies that release 0.4.0 has stored for what a preview has created. It returns the other resources.
func (c *comparison) forgetRetention() (foreign map[string]bool) {
	foreign = sharedSettings(c.working.Record)
	for id, r := range maps.Clone(c.working.Record.Resources) {
		switch {
		case resourcetype.IsMetadata(r.ResourceType):
		case foreign[id] || !c.working.Group.Disposable(stackgroup.KeyOf(r)):
			foreign[id] = true
		case diff.Retained(r.DeletionPolicy) && c.template.Resources[id] == nil:
			disposable := *r
			disposable.DeletionPolicy = ""
			c.edit(func(ws *workingstate.State) { ws.Record.Resources[id] = &disposable })
		}
	}
	return foreign
}

func (c *comparison) isSharedSetting(typeName string) bool {
	t, known := c.facts.Types.Lookup(typeName)
	return known && resourcetype.IsSharedSetting(typeName, t.PrimaryIdentifier)
}

// sharedSettings returns the region's settings that a preview of release 0.4.0 has overwritten, and the resources that those use.
func sharedSettings(rec *state.Record) map[string]bool {
	ids := map[string]bool{}
	for id, r := range rec.Resources {
		if !resourcetype.Of(r.ResourceType).Identity.IsRegionSetting {
			continue
		}
		ids[id] = true
		for _, used := range r.Dependencies {
			if resourcetype.Of(workingstate.TypeOf(rec.Resources[used])).Access.IsRole {
				ids[used] = true
			}
		}
	}
	return ids
}
