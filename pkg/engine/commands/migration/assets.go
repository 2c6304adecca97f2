package migration

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/commands/draft"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/task"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// recordCDKStorage applies --use-cdk-bootstrap-assets to a migration. The mark is saved with the state, so a run that finishes the
// migration needs no flag. That run may also be the first one to have it.
func (h *handover) recordCDKStorage() {
	switch {
	case !h.root.CDKStorage:
	case h.mark != nil:
		draft.KeepCDKStorage(h.root)
	case h.root.Working.Persisted != nil && !stackstate.KeepsCDKStorage(h.root.Generation):
		h.Note(diag.Diagnostic{
			Severity: diag.Warning, Code: "flag_ignored", Stack: h.root.Name,
			Summary: "Slipway already manages stack " + h.root.Name + ", so --use-cdk-bootstrap-assets is not recorded",
			Next:    "If its assets have not moved yet, pass that flag and --direct to each deploy until you want to move them.",
		})
	}
}

// bootstrapStorage matches the beginning of the name of a bucket or repository of cdk bootstrap.
var bootstrapStorage = lazy.Regexp(`\bcdk-[a-z0-9]{1,10}-(?:container-)?assets-`)

// ownStorage matches the beginning of the default names of Slipway's own storage. Those in other accounts also match bootstrapStorage.
var ownStorage = lazy.Regexp(`\b(?:cdkd|cdk-slipway)-(?:container-)?assets-`)

// withMovedAssets returns a value with another name in each reference to the storage of cdk bootstrap.
func withMovedAssets(v any) any {
	return jsonvalue.Map(v, func(leaf any) any {
		if text, ok := leaf.(string); ok && !ownStorage().MatchString(text) {
			return bootstrapStorage().ReplaceAllString(text, "cdkd-assets-")
		}
		return leaf
	})
}

func namesCDKStorage(v any) bool {
	return jsonvalue.Any(v, func(leaf any) bool {
		text, _ := leaf.(string)
		return bootstrapStorage().MatchString(text) && !ownStorage().MatchString(text)
	})
}

// These are the effects of the move of assets that a user has to know of, in the order in which a finding lists them.
const (
	restarts  = "restart"
	replaces  = "replace"
	runsAgain = "send an Update to the handler of"
	uploads   = "upload the app's code to"
)

// maxListed limits the resources that a finding names for one effect, because the size of a run's diagnostics is limited.
const maxListed = 50

// listMoveOfAssets reports what the move to Slipway's own storage will do to the resources of d, unless its outermost stack root keeps
// the storage of cdk bootstrap.
func (c *checker) listMoveOfAssets(root, d *draft.Stack) {
	if root.CDKStorage {
		return
	}
	affected := effectsOfMove(d)
	var effects []string
	for _, effect := range []string{restarts, replaces, runsAgain, uploads} {
		if ids := affected[effect]; len(ids) > 0 {
			effects = append(effects, effect+" "+texts.FirstFew(ids, maxListed))
		}
	}
	if len(effects) == 0 {
		return
	}
	c.add(tasks.FoundBehavior, d, diag.Diagnostics{{
		Code: "assets_will_move", Stack: d.Name, Summary: "the first deploy will move the assets to Slipway's own storage, if that exists",
		Detail: "the move will " + strings.Join(effects, "; "),
		Next:   "To make that a step of its own, migrate with --use-cdk-bootstrap-assets.",
	}})
}

// effectsOfMove compares a draft with its own template after the move of the assets. It returns logical IDs by effect.
func effectsOfMove(d *draft.Stack) map[string][]string {
	moved := *d.Template
	moved.Resources = map[string]*template.Resource{}
	for id, r := range d.Template.Resources {
		same := *r
		if namesCDKStorage(r.Properties) {
			same.Properties, _ = withMovedAssets(r.Properties).(map[string]any)
		}
		moved.Resources[id] = &same
	}
	if reflect.DeepEqual(moved.Resources, d.Template.Resources) {
		return nil
	}
	in := d.Input
	in.Template = &moved
	in.Scope = d.Places.Scope()
	in.Record = workingstate.CopyRecord(nil, d.StackRef)
	maps.Copy(in.Record.Resources, d.Added)
	result, _ := diff.Compute(in) // Whatever it refuses is also listed as a change.

	// A draft also differs from its template in secret and unknown values. Only the changes that begin at an asset count.
	renewed := map[string]bool{}
	affected := map[string][]string{}
	for _, change := range result.Changes {
		id := change.LogicalID
		if d.Added[id] == nil || resourcetype.IsStack(change.Type) {
			continue
		}
		var direct, indirect, replaced bool
		for _, p := range change.Changes {
			name, _, _ := strings.Cut(p.Path, ".")
			atAsset := namesCDKStorage(d.Template.Resources[id].Properties[name])
			if atAsset || renewed[p.Cause] {
				direct = direct || atAsset
				indirect = indirect || !atAsset
				replaced = replaced || p.Replacement == schema.ReplaceAlways
			}
		}
		facts := resourcetype.Of(change.Type)
		renewed[id] = replaced || (direct && facts.RestoredAttribute != "") // The update of a launch template creates a version.
		switch {
		case !direct && !indirect:
		case provider.IsCustom(change.Type):
			affected[runsAgain] = append(affected[runsAgain], id)
		case replaced:
			affected[replaces] = append(affected[replaces], id)
		case facts.RunsTasks, facts.Policies.LaunchesInstances, facts.Policies.ReceivesSignals:
			affected[restarts] = append(affected[restarts], id)
		case facts.IsFunction && direct:
			affected[uploads] = append(affected[uploads], id)
		}
	}
	for _, ids := range affected {
		slices.Sort(ids)
	}
	return affected
}

// warnOfAssetStorage warns of an export whose templates were prepared for Slipway's own storage. They either differ from the state of a
// stack whose assets have not moved yet, or from the templates that cdk deploys afterwards.
func (h *handover) warnOfAssetStorage(family []*task.Stack) {
	if !h.root.Redirected {
		return
	}
	var properties []any
	for _, st := range family {
		for _, r := range st.Working.Record.Resources {
			properties = append(properties, r.Properties)
		}
	}
	d := diag.Diagnostic{Severity: diag.Warning, Code: "assets_will_move", Stack: h.root.Name}
	switch {
	case h.root.Generation.TemplateDigest == "" && namesCDKStorage(properties):
		d.Summary = "the stack still uses the asset storage of cdk bootstrap, and this export expects Slipway's own"
		d.Next = "Instead of deploying first, you can repeat the export with --use-cdk-bootstrap-assets and --direct."
	case h.root.Working.Sidecar.Assets != nil && len(h.root.Working.Sidecar.Assets.Resources) > 0:
		d.Summary = "the stack uses Slipway's asset storage, so the next cdk deploy will move its assets back"
		d.Detail = "that replaces layers and task definitions, and CloudFormation refuses it if another stack imports one of their ARNs"
		d.Next = "To move them back first, deploy and export with --use-cdk-bootstrap-assets and --direct."
	default:
		return
	}
	h.Note(d)
}
