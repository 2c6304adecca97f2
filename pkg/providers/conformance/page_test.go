package conformance

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/golden"
	"github.com/slipway-cdk/slipway/pkg/providers/internal/measured"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/providers/services"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// TestThePageOfResourceTypes checks that docs/reference/resource-types.md, testdata/evidence.md and docs/maintainers/provider-laws.md
// are current.
func TestThePageOfResourceTypes(t *testing.T) {
	cases, err := Cases()
	if err != nil {
		t.Fatal(err)
	}
	var b strings.Builder
	coverage := services.Coverage()
	writeTypes(&b, coverage)
	golden.Check(t, "../../../docs/reference/resource-types.md", b.String())
	b.Reset()
	writeEvidence(&b, coverage)
	writeRemovals(&b)
	golden.Check(t, "testdata/evidence.md", b.String())
	b.Reset()
	if err := writeLaws(&b, coverage, cases); err != nil {
		t.Fatal(err)
	}
	golden.Check(t, "../../../docs/maintainers/provider-laws.md", b.String())
}

// prose writes text in which ´ stands for a backquote.
func prose(b *strings.Builder, text string) { b.WriteString(strings.ReplaceAll(text, "´", "`")) }

func row(b *strings.Builder, cells ...string) {
	b.WriteString("| " + strings.Join(cells, " | ") + " |\n")
}

// quoted formats names as a list of Markdown code spans.
func quoted(names ...string) string {
	if len(names) == 0 {
		return ""
	}
	return "`" + strings.Join(names, "`, `") + "`"
}

func link(text, url string) string {
	if url == "" {
		return text
	}
	return "[" + text + "](" + url + ")"
}

// writeTypes writes the page for users.
func writeTypes(b *strings.Builder, coverage []sdk.Coverage) {
	prose(b, fmt.Sprintf(`# Supported resource types

Slipway deploys each resource type with a provider, and you can choose another one. ´slipway state show´ has each resource's provider under ´BY´.

| Provider | How it works | Slipway uses it for |
|---|---|---|
| SDK provider (´sdk´) | It calls the service's own API, which is fastest. | the types below |
| Cloud Control (´cc-api´) | It runs CloudFormation's own handler. | other types, and any property or update that an SDK provider does not support |
| CloudFormation | It puts the resource in a stack of its own, which is slowest. | types that neither supports, such as those of App Mesh |

Private, third-party and [new types](templates.md#properties-that-are-newer-than-slipway) work too.

## Types with an SDK provider

These %d types have an SDK provider.

<!-- written by SLIPWAY_TEST_UPDATE=1 go test ./pkg/providers/conformance -->

| Service | Types |
|---|---|
`, len(coverage)))
	byService := map[string][]string{}
	for _, c := range coverage {
		at := strings.LastIndex(c.Type, "::")
		service := c.Type[:at]
		byService[service] = append(byService[service], c.Type[at+len("::"):])
	}
	for _, service := range slices.Sorted(maps.Keys(byService)) {
		row(b, service, strings.Join(byService[service], ", "))
	}
	prose(b, `
## Choosing Cloud Control

If you prefer AWS's own handlers for some types, name them:

´´´sh
slipway deploy --all --cloud-control 'AWS::RDS::*,AWS::DynamoDB::Table'
´´´

To make that permanent, set ´cloudControl´ in [´cdk.json´](settings.md#settings-in-cdkjson) or in the admission policy, to a list of types or to ´["all"]´.
The role then needs [the permissions of Cloud Control and its handlers](permissions.md#stacks).

The choice applies to a resource's next create, update or delete, and recreates nothing. A resource that Cloud Control has created stays with Cloud Control.
An RDS instance or cluster is always deleted by its SDK provider, because Cloud Control would take a final snapshot whatever the deletion policy says.

## CloudFormation as the last resort

Cloud Control can't make every change that CloudFormation can. If the plan warns of that, pass ´--cloudformation TYPES´,
or set ´cloudFormation´ in the same places. Each such resource then gets a CloudFormation stack named ´slipway-resource-…´.
Slipway does this by itself for a few types, such as a GameLift game server group, and for an update that:

- removes a write-only property, or promotes a read replica
- changes the ´PrivateIpAddresses´ of a network interface, or the ´NetworkInterfaceId´ of a traffic mirror session
- changes an HTTP API that has an OpenAPI document

The resource stays in that stack until you [recreate it with another provider](flags.md#unlisted-commands-and-flags). Before ´slipway export´, delete that stack by hand, which keeps the resource.
`)
}

func writeEvidence(b *strings.Builder, coverage []sdk.Coverage) {
	strongest := map[resourcetype.SourceKind]int{}
	var rows strings.Builder
	for _, c := range coverage {
		route := "SDK provider only"
		switch {
		case c.CloudControl && len(c.Unhandled) > 0:
			route = "SDK provider; Cloud Control for some properties"
		case c.CloudControl:
			route = "SDK provider"
		}
		best := resourcetype.Documentation
		var links []string
		for _, s := range sourcesOf(resourcetype.Of(c.Type)) {
			best = max(best, s.Kind)
			links = append(links, s.Kind.String()+": "+link(s.Name, s.URL))
		}
		strongest[best]++
		row(&rows, c.Type, route, cmp.Or(strings.Join(links, "; "), resourcetype.Documentation.String()))
	}
	prose(b, fmt.Sprintf(`# Evidence for the SDK providers

This report lists the sources of the %d SDK providers, and what they do with [removed settings](#removed-settings).
Every provider also obeys [the laws](../../../../docs/maintainers/provider-laws.md).

<!-- written by SLIPWAY_TEST_UPDATE=1 go test ./pkg/providers/conformance -->

## Routes and evidence

No SDK provider has run on AWS. The evidence of a type says what was compared with an outside source, and links to that source. That is often
a single error code, and says nothing about the rest of the provider. The permissions of each type's handler are also
[compared with the provider's calls](../../../resource/schema/permissions/handlers_test.go).

| Evidence | Meaning | Types with nothing stronger |
|---|---|---|
| AWS's handler | The published source of CloudFormation's handler. It may be older than the one that AWS runs. | %d |
| a recording | Checks that were verified on real accounts. | %d |
| a peer's measurement | What another tool has measured on AWS, or what a user has reported. | %d |
| documentation only | AWS's API reference and the type's schema. | %d |

"SDK provider only" means that Cloud Control does not support the type. A [separate list](coverage.md)
names the properties that send a resource to Cloud Control.

| Type | Route | Evidence |
|---|---|---|
`, len(coverage), strongest[resourcetype.Handler], strongest[resourcetype.Recording], strongest[resourcetype.Peer], strongest[resourcetype.Documentation]))
	b.WriteString(rows.String())
}

func writeRemovals(b *strings.Builder) {
	prose(b, `
## Removed settings

Slipway resets a [removed setting](../../../../docs/reference/templates.md#removed-settings) only where a source gives the value, and keeps it otherwise.
An automatic rollback restores the value from before the failed update.
Fields inside a property that stays in the template are listed only where the table names them; ´*´ is each entry of a list or map.
A removed entry of a load balancer's attributes counts as a removed setting. A file system's ´ThroughputMode´ is reset
if it was ´provisioned´, and kept otherwise. A route of an HTTP or WebSocket API keeps its authorizer with its ´AuthorizationType´.
"The documented default" is the value that CloudFormation's template reference gives for an omitted property. No recording shows that
CloudFormation applies it in an update.

| Type | Kept | Reset | Source |
|---|---|---|---|
`)
	for _, name := range typesWithRemovals() {
		for _, r := range resourcetype.Of(name).Removals {
			var resets []string
			for _, property := range slices.Sorted(maps.Keys(r.Resets)) {
				value := quoted(sdk.Text(r.Resets[property]))
				if words, ok := r.Resets[property].(resourcetype.Described); ok {
					value = string(words)
				}
				resets = append(resets, quoted(property)+" to "+value)
			}
			row(b, name, quoted(strings.Fields(r.Kept)...), strings.Join(resets, ", "), link(r.Source.Name, r.Source.URL))
		}
	}
	writeForcedResets(b)
}

func writeForcedResets(b *strings.Builder) {
	b.WriteString("\n### Forced resets\n\nThese overrule the column \"Kept\" on every route, because the kept value would expose something or cost money.\n\n" +
		"| Type | Setting | Reset to | Condition | Source |\n|---|---|---|---|---|\n")
	for _, name := range typesWithRemovals() {
		for _, r := range resourcetype.ForcedResetsOf(name) {
			row(b, name, quoted(r.Path), quoted(sdk.Text(r.Value)), r.Only.Says, link(r.Source.Name, r.Source.URL))
		}
	}
}

// laws lists the rules that every provider must obey, each with its explanation.
var laws = []struct {
	law   law
	means string
}{
	{onlyWhatChanged, "An update of one property leaves the others as they are in AWS, even if they have drifted."},
	{levelsReached, "A plan that overwrites drift or an accepted value reaches the levels that it would reach had a deploy made that change."},
	{changesApplied, "An update is read back. It fails with `" + sdk.CodeNotApplied + "` if a changed property still has its previous value after five minutes. " +
		"So does a reset, and any other removal [warns](#what-only-warns)."},
	{foreignUntouched, "A create never adopts or changes a resource that existed before. A delete does not detach what others have attached."},
	{noHiddenDestruction, "An update deletes or disables only what the plan shows. A lower retention is a [destructive change](../reference/levels.md#destructive-changes)."},
	{grantBeforeRevoke, "Access that both templates allow does not lapse between two calls."},
	{deletionConfirmed, "A delete that gets a NotFound reads the resource, and is repeated while the resource exists."},
	{noDiffAfterwards, "After a create or an update, `diff` and `drift` report nothing."},
	{replacedCleanly, "After a replacement, and after a second one, there is no drift. After its rollback, the old resource is as it was. " +
		"After the removal, all of them read as gone. This law runs through the engine, for the cases that have `replace`."},
	{defaultsRemovable, "An update that removes nothing but a property with its default value succeeds without a warning, and changes nothing."},
}

func writeLaws(b *strings.Builder, coverage []sdk.Coverage, cases []Case) error {
	b.WriteString("# Laws of the SDK providers\n\n<!-- written by SLIPWAY_TEST_UPDATE=1 go test ./pkg/providers/conformance -->\n\n" +
		"`make test-providers` checks these laws for each [resource type](../reference/resource-types.md) on an emulator.\n\n| Law | Meaning |\n|---|---|\n")
	for _, l := range laws {
		row(b, string(l.law), l.means)
	}
	b.WriteString("\n## Exemptions\n\n| Law | Types | Properties or calls | Reason |\n|---|---|---|---|\n")
	var shared, stays []string
	created := map[string]bool{}
	updated := map[string]bool{}
	mutable := map[string]bool{}
	for _, c := range cases {
		known, err := measured.Read[results]("results", c.Name)
		if err != nil {
			return err
		}
		emulator, lawful := c.forLaws(known)
		name := strings.TrimPrefix(c.Type, "AWS::")
		created[name] = created[name] || emulator != ""
		mutable[name] = mutable[name] || len(c.Change) > 0
		updated[name] = updated[name] || emulator != "" && len(lawful.Change) > 0
		if c.Shared && !slices.Contains(shared, name) {
			shared = append(shared, name)
		}
		if c.Stays && !slices.Contains(stays, name) {
			stays = append(stays, name)
		}
	}
	all := append(slices.Clone(exemptions),
		exemption{foreignUntouched, strings.Join(shared, " "), "create", "The create writes a setting of another resource, and replaces what is there."},
		exemption{deletionConfirmed, strings.Join(stays, " "), "delete", "It is a setting of another resource, and can still be read after its delete."},
	)
	for _, l := range laws {
		for _, e := range all {
			if e.law == l.law {
				row(b, string(e.law), strings.Join(strings.Fields(e.types), ", "), subjects(e.subjects), e.reason)
			}
		}
	}
	var notCreated, notUpdated []string
	for _, c := range coverage {
		if name := strings.TrimPrefix(c.Type, "AWS::"); !created[name] {
			notCreated = append(notCreated, name)
		} else if mutable[name] && !updated[name] {
			notUpdated = append(notUpdated, name)
		}
	}
	fmt.Fprintf(b, "\nTypes that neither emulator can create and delete, so that no law is checked: %s.\n", cmp.Or(strings.Join(notCreated, ", "), "none"))
	fmt.Fprintf(b, "Types that neither emulator can update, so that only their create and delete are checked: %s.\n", cmp.Or(strings.Join(notUpdated, ", "), "none"))
	prose(b, `
## What only warns

The read at the end of an update also checks removals, with the comparison in ´pkg/providers/internal/readback´. A removal fails only if an SDK
provider has sent a reset value, and no other type of resource sets that property. Through Cloud Control, a removed tag that stays makes the deploy
´PARTIAL´, as a changed property does. Any other removal is read once, and only warns. The warning names the properties and quotes no value.

A removed value causes no warning if it is listed as kept, or if it may be the default:

| Removed value | It causes a warning if the read still has it, and |
|---|---|
| a setting whose reset value is [listed](../../pkg/providers/conformance/testdata/evidence.md) | it differs from that value |
| a property that the SDK provider empties, or that a new resource lacks | it is not empty, zero or turned off |
| any other property, field or list item | it has a tag, a description or an ARN that AWS would not choose |

A property or field is skipped if the update adds another one beside it, because the two may be ways to write one setting.
´TestNoCaseExpectsARemovedValueToStay´ applies the same comparison to the values that the cases expect after a removal.

## What is not read back

The read-back must never fail a correct update. It therefore skips SDK providers with ´--no-wait´, added properties,
write-only properties, and changes that AWS may normalize, such as a name for an ARN. It also skips these settings:

| Type | Settings | Reason |
|---|---|---|
`)
	for _, c := range coverage {
		for _, u := range resourcetype.Of(c.Type).NotReadBack {
			row(b, c.Type, subjects(u.Names), u.Reason)
		}
	}
	return nil
}

func subjects(names string) string {
	return quoted(strings.Fields(names)...)
}

// sourcesOf returns the evidence, strongest first, against which Slipway's own code for a resource type was checked. Documentation is not
// included.
func sourcesOf(f *resourcetype.Facts) []resourcetype.Source {
	sources := slices.Clone(f.ComparedWith)
	for _, r := range f.Removals {
		if r.Source.Kind > resourcetype.Documentation {
			r.Source.Name = subjectOf(r)
			sources = append(sources, r.Source)
		}
	}

	slices.SortStableFunc(sources, func(a, b resourcetype.Source) int { return cmp.Compare(b.Kind, a.Kind) })
	return sources
}

// subjectOf returns a short label for the settings that r lists: "the removal of X" if X is the only one, and "removed settings" otherwise.
func subjectOf(r resourcetype.Removal) string {
	settings := slices.AppendSeq(strings.Fields(r.Kept), maps.Keys(r.Resets))
	if len(settings) == 1 {
		return "the removal of " + settings[0]
	}
	return "removed settings"
}
