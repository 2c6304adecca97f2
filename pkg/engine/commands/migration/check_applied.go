package migration

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/commands/draft"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/customresource"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
	"github.com/slipway-cdk/slipway/pkg/template/signals"
)

// What CloudFormation has applied counts as applied. An attribute that may be a secret is stored as a deploy stores one: the state has
// "***", and the sidecar has digests that show when a reader's expression or its source changes.

// completeAttributes gives an entry the attributes that the template reads and that no read returns in plain text.
func (c *checker) completeAttributes(ctx context.Context, d *draft.Stack, want *draft.Resource, r *state.Resource) error {
	r.Attributes = collections.Merge(r.Attributes)
	if resourcetype.IsWaitConditionOrHandle(want.Type) {
		r.Attributes["Id"] = r.PhysicalID
		r.Attributes[signals.MigratedAttribute] = true
	}
	credential, _ := provider.SecretAttribute(want.Type)
	hidden := map[string]any{}
	var sensitive []string
	for _, name := range collections.SortUnique(slices.Clone(want.Read)) {
		recovered, isRecovered := c.recovered[address{d.Name, want.LogicalID + "." + name}]
		echoed := resourcetype.EchoesProperty(want.Type, r.Properties, name)
		switch {
		case name == credential:
			hidden[name] = secret.Mask
			if value := want.Live.Attributes[name]; value != nil {
				hidden[name] = value
			}
		case echoed && !c.searches[want].HasSecret(name):
			r.Attributes[name] = r.Properties[name]
		case isRecovered && recovered.shown:
			r.Attributes[name] = recovered.value
		case isRecovered:
			hidden[name] = recovered.value
			if recovered.sensitive {
				sensitive = append(sensitive, name)
			}
		case provider.IsCustom(want.Type):
			r.UnsettledProperties = []string{customresource.ServiceToken} // The first deploy sends the handler an Update.
		}
	}
	if provider.IsCustom(want.Type) {
		customresource.SetAlwaysNoEcho(r, sensitive)
	}
	digests, err := d.Places.AttributeDigests(ctx, want.LogicalID, hidden, provider.IsCustom(want.Type))
	if err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(hidden)) {
		r.Attributes[name] = secret.Masked(hidden[name])
		if state.MarksNoEcho(d.Working.Record.Version) {
			r.NoEchoAttributeNames = append(r.NoEchoAttributeNames, name)
		}
	}
	d.AddSecrets(want, hidden, digests)
	return nil
}

// staysUnknown reports whether a value is unknown for another reason than a NoEcho parameter that the migration would be given.
func (c *checker) staysUnknown(value any) bool {
	return slices.ContainsFunc(intrinsic.HasUnknown(value), func(ref string) bool {
		return !c.lacksParameters || !strings.HasPrefix(ref, secrets.KeptPrefix)
	})
}

// unknownProperties returns the properties of a resource that stay unknown.
func (c *checker) unknownProperties(want *draft.Resource) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(want.Plaintext)), func(name string) bool { return !c.staysUnknown(want.Plaintext[name]) })
}

// checkUpdates reports the requests to handlers and the writes that the first deploy needs because an attribute is unknown.
func (c *checker) checkUpdates(d *draft.Stack) {
	for _, id := range slices.Sorted(maps.Keys(d.Wanted)) {
		want := d.Wanted[id]
		if d.Added[id] == nil || want.LiveErr != nil {
			continue
		}
		properties := c.unknownProperties(want)
		var why []string
		if names := unknownAttributes(d, id); len(names) > 0 {
			why = append(why, "no output and no live resource shows its "+strings.Join(names, ", "))
		}
		if len(properties) > 0 {
			refs := intrinsic.HasUnknown(collections.Map(properties, func(name string) any { return want.Plaintext[name] }))
			why = append(why, "it reads "+strings.Join(refs, ", ")+", which only a deploy can determine")
		}
		found := diag.Diagnostic{Code: "attribute_unknown", Stack: d.Name, LogicalID: id, Detail: strings.Join(why, ", and ")}
		kind := tasks.FoundBehavior
		switch {
		case len(why) == 0:
			c.noteRecovered(d, want)
			continue
		case !provider.IsCustom(want.Type):
			found.Summary = "the first deploy will write its " + strings.Join(properties, ", ") + " again"
		case resourcetype.ReturnsSameDataOnUpdate(want.Type):
			found.Summary = "the first deploy will send its handler an Update, for which that is known to return the same data"
		case c.acceptsUpdates:
			found.Summary = "the first deploy will send its handler an Update, and update what reads the response"
		default:
			kind = tasks.FoundRefusal
			found.Summary = "the first deploy would send its handler an Update, which may fail or return other data"
			found.Next = "If the handler returns the same data on an Update, migrate with --update-custom-resources. " +
				"Otherwise, if the value is not a secret, add an output for it and run `cdk deploy` first."
		}
		c.add(kind, d, diag.Diagnostics{found})
	}
}

// noteRecovered tells the user of the attributes that count as NoEcho from now on, although their handler may not have asked for that.
func (c *checker) noteRecovered(d *draft.Stack, want *draft.Resource) {
	if !provider.IsCustom(want.Type) || !jsonvalue.Contains(d.Added[want.LogicalID].Attributes, secret.Mask) {
		return
	}
	c.add(tasks.FoundNote, d, diag.Diagnostics{{
		Code: "attribute_recovered", Stack: d.Name, LogicalID: want.LogicalID,
		Summary: "Slipway has recovered its " + strings.Join(slices.Sorted(maps.Keys(want.Hidden)), ", ") + " from the properties and outputs that use it, and stores that as NoEcho",
		Next:    "To have a value in plain text, which is needed to export its consumers to CloudFormation, add an output for it and run `cdk deploy` before you migrate.",
	}})
}
