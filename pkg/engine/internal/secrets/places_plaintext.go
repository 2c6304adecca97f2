package secrets

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// Releases up to 0.11.0 and cdkd have stored the secrets that the CDK's custom resources read in clear text, also in the resources and
// outputs that use them. This file converts such a state to what a deploy stores today, so that nothing changes in AWS.

// MinSearchedLength is the length from which a secret is searched for everywhere. A shorter one may be a common word, like "postgres".
const MinSearchedLength = 12

// Concealment is the edit that removes such secrets from a state. Its stored form has none of them.
type Concealment struct {
	// Entries are by logical ID.
	Entries map[string]ConcealedEntry `json:"entries,omitempty"`
	// Outputs has the paths to redact in the outputs.
	Outputs []jsonvalue.Path `json:"outputs,omitempty"`
	// Digests are added to the sidecar's.
	Digests map[string]string `json:"digests,omitempty"`

	// values has the secrets that are long enough to search for.
	values []any
}

// ConcealedEntry has the paths to redact in the entry of one resource.
type ConcealedEntry struct {
	Properties []jsonvalue.Path `json:"properties,omitempty"`
	Attributes []jsonvalue.Path `json:"attributes,omitempty"`
	Observed   []jsonvalue.Path `json:"observed,omitempty"`
}

// Values returns the secrets that are long enough to search for. Only the Concealment that FindPlaintext has returned knows them.
func (c *Concealment) Values() []string { return jsonvalue.Texts(c.values) }

// Apply edits a working state. It is idempotent, and c may be nil.
func (c *Concealment) Apply(ws *workingstate.State) {
	if c == nil {
		return
	}

	for id, paths := range c.Entries {
		r := ws.Record.Resources[id]
		if r == nil {
			continue
		}
		entry := *r
		entry.Properties = maskAt(r.Properties, paths.Properties)
		entry.Attributes = maskAt(r.Attributes, paths.Attributes)
		entry.ObservedProperties = maskAt(r.ObservedProperties, paths.Observed)
		if state.MarksNoEcho(ws.Record.Version) {
			entry.MarkNoEcho(len(paths.Properties)+len(r.NoEchoLeaves) > 0, false)
			read := resourcetype.SecretsRead(r.ResourceType, r.Properties, r.Attributes)
			entry.NoEchoAttributeNames = collections.SortUnique(slices.Concat(r.NoEchoAttributeNames, read))
		}
		ws.Record.Resources[id] = &entry
	}

	if len(c.Outputs) > 0 {
		ws.Record.Outputs = maskAt(ws.Record.Outputs, c.Outputs)
		ws.Record.DropOutputDetails()
	}
	ws.Masked = collections.Merge(ws.Masked, c.Digests)
	ws.Changed = true
}

func maskAt(object map[string]any, paths []jsonvalue.Path) map[string]any {
	for _, path := range paths {
		if value, there := jsonvalue.At(object, path); there {
			object = jsonvalue.ReplaceIn(object, path, secret.Masked(value))
		}
	}
	return object
}

// plaintextSearch builds a Concealment. before knows the secrets that the sidecar has, and after also those that the search has found.
type plaintextSearch struct {
	Concealment
	rec           *state.Record
	before, after *Places
	// was and is resolve the template against the state, with the secrets of before and of after.
	was, is *intrinsic.Resolver
}

// FindPlaintext returns the edit for a state that has secret attributes or their derived values in clear text, or nil if it has none.
func (pl *Places) FindPlaintext(ctx context.Context, rec *state.Record) (*Concealment, error) {
	if rec == nil || pl.Vault.Vault == nil {
		return nil, nil
	}

	after := *pl
	after.Masked = collections.Merge(pl.Masked)
	s := &plaintextSearch{rec: rec, before: pl, after: &after}
	s.Entries = map[string]ConcealedEntry{}
	s.Digests = map[string]string{}
	ids := slices.Sorted(maps.Keys(rec.Resources))
	for _, id := range ids {
		if err := s.findAttributes(ctx, id); err != nil {
			return nil, err
		}
	}

	readsOtherStack := slices.ContainsFunc(slices.Collect(maps.Keys(pl.NoEcho.Digests)), pl.isUndeclared)
	if len(s.Entries) == 0 && !readsOtherStack {
		return nil, nil
	}
	if err := s.findDerived(ctx, ids); err != nil || len(s.Entries)+len(s.Outputs) == 0 {
		return nil, err
	}
	return &s.Concealment, nil
}

// findAttributes seals the secrets that one custom resource has read, together with the attributes that it has sealed already.
func (s *plaintextSearch) findAttributes(ctx context.Context, id string) error {
	r := s.rec.Resources[id]
	found := map[string]any{}
	var entry ConcealedEntry
	for _, name := range resourcetype.SecretsRead(r.ResourceType, r.Properties, r.Attributes) {
		if value := r.Attributes[name]; readable(value) {
			found[name] = value
			entry.Attributes = append(entry.Attributes, jsonvalue.Path{name})
			s.remember(value)
		}
	}
	if len(found) == 0 {
		return nil
	}
	s.Entries[id] = entry

	digests, err := s.after.AttributeDigests(ctx, id, found, false)
	if err == nil {
		err = s.before.OpenSealed(ctx)
	}
	if err != nil {
		return err
	}
	digests[sealedPath], err = s.after.Vault.sealAttributes(ctx, s.after.Stack.StackRef, collections.Merge(s.before.opened[id], found))
	if errors.Is(err, secret.ErrKeyDenied) {
		digests[sealedPath] = NoDigest
	} else if err != nil {
		return err
	}

	for path, digest := range digests {
		s.Digests[id+"."+path] = digest
		s.after.Masked[id+"."+path] = digest
	}
	return nil
}

func (s *plaintextSearch) remember(value any) {
	for _, text := range jsonvalue.Texts(value) {
		if len(text) >= MinSearchedLength {
			s.values = append(s.values, text)
		}
	}
}

// findDerived finds the properties and outputs that derive from a secret attribute, also from one of another stack.
func (s *plaintextSearch) findDerived(ctx context.Context, ids []string) error {
	resources, err := s.before.RevealAttributes(ctx, "", WithoutMasked(workingstate.Readable(s.rec), s.before.Masked), nil)
	if err != nil {
		return err
	}
	resolverOf := func(pl *Places) *intrinsic.Resolver {
		scope := pl.Scope()
		scope.Resources = resources
		return intrinsic.NewResolver(scope)
	}
	s.was = resolverOf(s.before)
	s.is = resolverOf(s.after)

	for _, id := range ids {
		if err := s.findPlaces(ctx, id); err != nil {
			return err
		}
	}
	for _, name := range slices.Sorted(maps.Keys(s.after.Template.Outputs)) {
		if err := s.findOutput(ctx, name); err != nil {
			return err
		}
	}
	s.findCopies(ids)
	return nil
}

// isUndeclared reports whether a secret is one although the app may not say so: an attribute, a value of another stack, or a parameter of a
// nested stack, which counts as NoEcho if the parent gives it a secret. `slipway scrub` converts the values of other NoEcho parameters.
func (pl *Places) isUndeclared(name string) bool {
	p := pl.Template.Parameters[name]
	return p == nil || !p.NoEcho || pl.Stack.Passed != nil
}

func (s *plaintextSearch) fromResponse(m intrinsic.Mark) bool {
	return slices.ContainsFunc(m.Secrets, s.after.isUndeclared)
}

// HasPlaintext reports whether an entry has a value in clear text that derives from a secret attribute. That happens to the readers of a
// nested stack's output, which only turns out to be secret during a run. An update stores the value redacted.
func (pl *Places) HasPlaintext(r *state.Resource, marks []intrinsic.Mark) bool {
	return r != nil && slices.ContainsFunc(marks, func(m intrinsic.Mark) bool {
		recorded, _ := jsonvalue.At(r.Properties, m.Path)
		return readable(recorded) && slices.ContainsFunc(m.Secrets, pl.isAttribute)
	})
}

// findPlaces gives a digest to each place of a resource that has the template's value, so that the plan finds it unchanged.
func (s *plaintextSearch) findPlaces(ctx context.Context, id string) error {
	declared := s.after.Template.Resources[id]
	if declared == nil {
		return nil
	}
	properties, marks, err := s.is.ResolvePropertiesMarked(declared.Properties, "Properties")
	if err != nil {
		return nil //nolint:nilerr // the comparison reports what can't be resolved
	}

	for _, m := range marks {
		if !s.fromResponse(m) {
			continue
		}
		recorded, _ := jsonvalue.At(s.rec.Resources[id].Properties, m.Path)
		value, _ := jsonvalue.At(properties, m.Path)
		same := readable(recorded) && jsonvalue.Equal(recorded, value)
		if same {
			entry := s.Entries[id]
			entry.Properties = append(entry.Properties, m.Path)
			entry.Observed = append(entry.Observed, m.Path)
			s.Entries[id] = entry
			s.remember(recorded)
		} else if same, err = s.wasUnchanged(ctx, id, m.Path); err != nil {
			return err
		}
		if !same || resourcetype.IsStack(declared.Type) {
			continue // Without a digest, a nested stack runs once, and so learns that its parameter is a secret.
		}

		if s.Digests[PlaceKey(id, m.Path)], err = s.after.Digest(ctx, id, m); err != nil {
			return err
		}
	}
	return nil
}

// wasUnchanged reports whether a place has another secret too, and is unchanged by the digest that it has for that one.
func (s *plaintextSearch) wasUnchanged(ctx context.Context, id string, path []string) (bool, error) {
	_, marks, _ := s.was.ResolvePropertiesMarked(s.before.Template.Resources[id].Properties, "Properties") // It has just been resolved.
	at := slices.IndexFunc(marks, func(m intrinsic.Mark) bool { return !m.Past && slices.Equal(m.Path, path) })
	if at < 0 {
		return false, nil
	}
	_, same, err := s.before.Unchanged(ctx, id, marks[at], s.rec.Resources[id])
	return same, err
}

// findOutput redacts an output and its export if they have the template's value, so that neither counts as changed.
func (s *plaintextSearch) findOutput(ctx context.Context, name string) error {
	declared := s.after.Template.Outputs[name]
	value, marks, err := s.is.ResolveMarked(declared.Value, "Outputs")
	recorded := s.rec.Outputs[name]
	if err != nil || !slices.ContainsFunc(marks, s.fromResponse) || !readable(recorded) || !jsonvalue.Equal(recorded, value) {
		return nil //nolint:nilerr // the comparison reports what can't be resolved
	}

	output, err := s.after.output(ctx, name, secret.Masked(value), value, marks)
	if err != nil {
		return err
	}
	keys := []string{name}
	export, _ := s.is.Resolve(declared.ExportName, "Outputs")
	if key, named := export.(string); named && jsonvalue.Equal(s.rec.Outputs[key], value) {
		keys = append(keys, key)
	}
	for _, key := range keys {
		s.Outputs = append(s.Outputs, jsonvalue.Path{key})
		s.Digests[outputsPlace+"."+key] = output.Digest
	}
	return nil
}

// findCopies searches by value for what the template no longer shows, and for what a service has echoed. It searches the outputs, and the
// resources that have a place or depend on a resource with a secret.
func (s *plaintextSearch) findCopies(ids []string) {
	redactor := secret.NewRedactor(s.values, nil)
	copies := func(object map[string]any) (paths []jsonvalue.Path) {
		EachText(object, nil, func(at jsonvalue.Path, text string) {
			if redactor.Text(text) != text {
				paths = append(paths, slices.Clone(at))
			}
		})
		return paths
	}
	isSource := func(id string) bool { return SealedAttributes(s.Digests, id) != "" }

	for _, id := range ids {
		r := s.rec.Resources[id]
		entry := s.Entries[id]
		if len(entry.Properties) == 0 && !slices.ContainsFunc(r.Dependencies, isSource) {
			continue
		}
		entry.Properties = append(entry.Properties, slices.DeleteFunc(copies(r.Properties), s.isDeclared(id))...)
		entry.Observed = append(entry.Observed, copies(r.ObservedProperties)...)
		for _, path := range copies(r.Attributes) {
			if text, _ := r.Attributes[path[0]].(string); text == "" || !strings.Contains(text, r.PhysicalID) {
				entry.Attributes = append(entry.Attributes, path) // An attribute that only repeats the physical ID hides nothing.
			}
		}
		if len(entry.Properties)+len(entry.Observed)+len(entry.Attributes) > 0 {
			s.Entries[id] = entry
		}
	}
	s.Outputs = append(s.Outputs, copies(s.rec.Outputs)...)
}

// isDeclared returns a test for the paths at which the template still gives a resource its recorded value. Those are places, which
// findPlaces has found, or the template spells the value out.
func (s *plaintextSearch) isDeclared(id string) func(jsonvalue.Path) bool {
	var properties map[string]any
	if declared := s.after.Template.Resources[id]; declared != nil {
		properties, _ = s.is.ResolveProperties(declared.Properties, "Properties")
	}
	return func(path jsonvalue.Path) bool {
		recorded, _ := jsonvalue.At(s.rec.Resources[id].Properties, path)
		value, _ := jsonvalue.At(properties, path)
		return jsonvalue.Equal(recorded, value)
	}
}
