package migration

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/slipway-cdk/slipway/pkg/aws/cfn"
	"github.com/slipway-cdk/slipway/pkg/engine/commands/draft"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/resource/slot"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/template"
)

const codeNotExportable = "not_exportable"

// exportObstacles returns an error for each resource of a stack or of its nested stacks that an export with the given flags refuses, and
// a warning for each that CloudFormation may reject. The draft may be that of an export or that of a migration, so that a team learns
// of these rules before it deletes its CloudFormation stack. It makes no request.
func exportObstacles(root *draft.Stack, flags tasks.HandoverInput) diag.Diagnostics {
	var found diag.Diagnostics
	for _, d := range root.Family() {
		if d.Template == nil {
			continue
		}
		entries := entriesOf(d)
		for _, id := range slices.Sorted(maps.Keys(entries)) {
			switch r := entries[id]; {
			case d.Wanted[id] == nil: // The export reports that the app differs.
			case provider.IsCustom(r.ResourceType):
				found = append(found, secondCreate(d, id, r, flags)...)
			case resourcetype.IsStack(r.ResourceType) && d != root:
				// https://docs.aws.amazon.com/AWSCloudFormation/latest/UserGuide/resource-import-nested-stacks.html
				found = append(found, d.Refusal(codeNotExportable, id, "CloudFormation imports one level of nested stacks",
					"Move its resources up with ", diag.Slipway("refactor").Flags("--write"), ", and deploy that first.")...)
			default:
				found = append(found, unimportable(d, id, r)...)
			}
		}
		found = append(found, unwritableValues(d, entries)...)
	}
	return append(found, oversizedPolicies(root)...)
}

// entriesOf returns the stack's resources, with those that the draft adds.
func entriesOf(d *draft.Stack) map[string]*state.Resource {
	return collections.Merge(d.Working.Record.Resources, d.Added)
}

// releaseAdvice says how to export a stack without one of its resources, and without deleting that resource.
func releaseAdvice(d *draft.Stack, id string) diag.Text {
	orphan := diag.Slipway("orphan").On(addrs.Outermost(d.StackRef)).With(planner.ResourceAddress(d.Name, id))
	return diag.Say("Release it with ", orphan, ", which keeps it in AWS. Then remove it from the app, and export.")
}

// unimportable judges whether CloudFormation can import a resource that is not a custom resource.
func unimportable(d *draft.Stack, id string, r *state.Resource) diag.Diagnostics {
	facts := resourcetype.Of(r.ResourceType)
	action := exportAction(r)
	if action == "" || facts.NotImportable {
		return d.Refusal(codeNotExportable, id, "CloudFormation can't import "+r.ResourceType,
			releaseAdvice(d, id), " To have CloudFormation manage it again, delete it just before the cdk deploy that adds it.")
	}
	want := d.Wanted[id]
	if action == tasks.Recreated || resourcetype.IsStack(r.ResourceType) {
		return nil
	}
	// A resource that a migration could not read lacks its attributes, and has a finding of its own.
	if _, missing := physical.Identifier(want.Schema, r); missing != "" && want.LiveErr == nil {
		return d.Refusal(codeNotExportable, id, "the state does not have the "+missing+" that CloudFormation knows it by",
			"Orphan it and import it again, which reads its attributes. If that does not help, orphan it, remove it from the app, and export.")
	}
	if facts.ImportMayFail {
		return diag.Diagnostics{{
			Severity: diag.Warning, Code: "import_may_fail", Stack: d.Name, LogicalID: id,
			Summary: "CloudFormation has been seen to reject the import of " + r.ResourceType,
			Next:    "If it still does, the export is rolled back. You can then orphan the resource and its parts, remove them from the app, and export.",
		}}
	}
	return nil
}

// secondCreate judges whether the handler of a custom resource may get another Create request, which CloudFormation sends because it
// can't import the resource.
func secondCreate(d *draft.Stack, id string, r *state.Resource, flags tasks.HandoverInput) diag.Diagnostics {
	if refused := destructiveCreate(d, id, r); refused != nil {
		return refused
	}
	address := planner.ResourceAddress(d.Name, id)
	if resourcetype.SecondCreateIsHarmless(r.ResourceType, r.Properties) || slices.Contains(flags.Recreate, address) {
		return nil
	}
	if readers := responseReaders(d, id); len(readers) > 0 {
		const listed = 10
		refused := d.Refusal(codeNotExportable, id, "CloudFormation would send its handler another Create, and the template reads the response",
			"Export with --recreate-custom-resource "+address+" if the handler can take that request, and responds as it did before.")
		refused[0].Detail = "a different response would change " + texts.FirstFew(readers, listed)
		return refused
	}
	if flags.Custom {
		return nil
	}
	return d.Refusal(codeNotExportable, id, "CloudFormation can't import a custom resource",
		"Export with --recreate-custom-resources if its handler can take another Create.")
}

// destructiveCreate refuses a custom resource whose second Create request no flag allows.
func destructiveCreate(d *draft.Stack, id string, r *state.Resource) diag.Diagnostics {
	const summary = "CloudFormation would send its handler another Create, which "
	switch facts := resourcetype.Of(r.ResourceType); {
	case facts.ManagesStore:
		return d.Refusal(codeNotExportable, id, summary+"fails or creates a second, empty resource", releaseAdvice(d, id))
	case facts.FreesName:
		return d.Refusal(codeNotExportable, id, summary+"deletes the live resource of that name", releaseAdvice(d, id))
	}
	return nil
}

// responseReaders returns the resources and outputs that read the Ref or an attribute of a resource.
func responseReaders(d *draft.Stack, id string) []string {
	reads := func(ref template.Reference) bool {
		return ref.Target == id && !ref.OnlyOrders()
	}
	var readers []string
	for reader, want := range d.Wanted {
		replaces := func(ref template.Reference) bool {
			path, isProperty := strings.CutPrefix(ref.Path, "Properties.")
			name, _, _ := strings.Cut(strings.ReplaceAll(path, "[", "."), ".")
			return reads(ref) && isProperty && want.Schema.Replacement([]string{name}) == schema.ReplaceAlways
		}
		switch refs := d.Input.Dependencies[reader]; {
		case slices.ContainsFunc(refs, replaces):
			readers = append(readers, reader+" (by replacing it)")
		case slices.ContainsFunc(refs, reads):
			readers = append(readers, reader)
		}
	}
	for _, ref := range d.Template.OutputReferences() {
		if reads(ref) {
			readers = append(readers, "the output "+strings.Split(ref.Path, ".")[1])
		}
	}
	return collections.SortUnique(readers)
}

// unwritableValues refuses each imported resource whose definition would have to contain a value that is secret or unknown.
func unwritableValues(d *draft.Stack, entries map[string]*state.Resource) (refused diag.Diagnostics) {
	t := templates{Stack: d}
	// A resource that can't be imported has its own error, so its readers get none.
	present := map[string]bool{}
	for id := range d.Wanted {
		r := entries[id]
		present[id] = r == nil || exportAction(r) != tasks.Recreated && d.Nested[id] == nil
	}
	declared := cfn.Section(t.document(nil), "Resources")
	for _, id := range slices.Sorted(maps.Keys(d.Wanted)) {
		if r := entries[id]; r != nil && exportAction(r) == tasks.Exported {
			_, err := t.inlineAbsent(id, declared[id], present)
			refused = append(refused, diag.From(err)...)
		}
	}
	return refused
}

// inlinePolicies are the inline policies of one role, user or group.
type inlinePolicies struct {
	quota int
	// size counts the characters during an export, when each policy in copied exists twice.
	size   int
	copied []string
	// first is the place of the first policy in copied.
	first diag.Diagnostic
}

// oversizedPolicies refuses the policies whose temporary copies would exceed IAM's quota. It counts the policies that the stacks declare.
// If others fill the quota, CloudFormation fails to create a copy, and the export is rolled back.
func oversizedPolicies(root *draft.Stack) (refused diag.Diagnostics) {
	holders := map[string]*inlinePolicies{}
	count := func(d *draft.Stack, id, typeName string, properties map[string]any) {
		for _, s := range slot.Of("", typeName, properties) {
			holder, quota := resourcetype.InlinePolicyQuota(s.Kind)
			if quota == 0 {
				continue
			}
			holder += " " + s.Parts[0]
			all := cmp.Or(holders[holder], &inlinePolicies{quota: quota})
			holders[holder] = all
			size := policySize(properties["PolicyDocument"])
			all.size += size
			if resourcetype.Of(typeName).CopiedOnExport {
				all.size += size
				all.copied = append(all.copied, planner.ResourceAddress(d.Name, id))
				if len(all.copied) == 1 {
					all.first = diag.Diagnostic{Severity: diag.Error, Code: codeNotExportable, Stack: d.Name, LogicalID: id}
				}
			}
		}
	}
	for _, d := range root.Family() {
		entries := entriesOf(d)
		for _, id := range slices.Sorted(maps.Keys(entries)) {
			r := entries[id]
			count(d, id, r.ResourceType, r.Properties)
			for _, inline := range resourcetype.Of(r.ResourceType).InlineSlots {
				for _, item := range jsonvalue.Objects(r.Properties[inline.Property]) {
					count(d, id, inline.Like, collections.Merge(item, map[string]any{inline.Target: r.PhysicalID}))
				}
			}
		}
	}
	for _, holder := range slices.Sorted(maps.Keys(holders)) {
		all := holders[holder]
		if all.size <= all.quota || len(all.copied) == 0 {
			continue
		}
		problem := all.first
		problem.Summary = "the temporary copies of " + strings.Join(all.copied, ", ") + " would exceed IAM's quota"
		problem.Detail = fmt.Sprintf("the inline policies of the %s would have %d characters, and IAM allows %d", holder, all.size, all.quota)
		problem.Next = "Move statements to a managed policy, and deploy that before you export."
		refused = append(refused, problem)
	}
	return refused
}

// policySize returns the characters of a policy document that count against IAM's quotas, which ignore white space.
func policySize(document any) (size int) {
	text, isText := document.(string)
	if !isText {
		text, _ = template.EncodeValue(document) // The state's values can be encoded.
	}
	for _, c := range text {
		if !unicode.IsSpace(c) {
			size++
		}
	}
	return size
}

// outsideTemplates warns of each nested stack whose template does not seem to be an asset of the app. An export refuses a template that is
// not in the cloud assembly, but a check has no assembly to look in.
func outsideTemplates(root *draft.Stack) (found diag.Diagnostics) {
	for _, id := range slices.Sorted(maps.Keys(root.Nested)) {
		want := root.Wanted[id]
		if want.Metadata["aws:asset:path"] == nil && !assetKey.MatchString(physical.Text(want.Record.Properties["TemplateURL"])) {
			found = append(found, diag.Diagnostic{
				Severity: diag.Warning, Code: "template_not_in_assembly", Stack: root.Name, LogicalID: id,
				Summary: "an export needs the nested stack's template in the cloud assembly",
				Next:    "Copy the template into the app as a file asset, and deploy that before you export.",
			})
		}
	}
	return found
}

// wayBack returns what stands in the way of exporting the stacks that a migration has drafted, worded for that migration.
func wayBack(root *draft.Stack) diag.Diagnostics {
	found := append(exportObstacles(root, tasks.HandoverInput{}), outsideTemplates(root)...)
	for i, problem := range found {
		found[i].Summary = "it would stop an export back to CloudFormation"
		if problem.Severity != diag.Error {
			found[i].Summary = "it may stop an export back to CloudFormation"
		}
		found[i].Detail = texts.JoinNonEmpty("; ", problem.Summary, problem.Detail)
		found[i].Next = "This matters only if you go back. " + problem.Next
	}
	return found
}
