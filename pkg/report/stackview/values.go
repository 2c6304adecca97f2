package stackview

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// plainName matches the digests and run IDs that are safe to use in an object key.
var plainName = lazy.Regexp(`^[\w-]{1,100}$`)

// lastDeploy holds the template and the parameters with which a stack was last deployed. It is empty if a tool other than Slipway wrote the
// stack's state. The template field is nil if the stored template has been deleted.
type lastDeploy struct {
	generation state.Generation
	template   *template.Template
	// cleanup has the old resources that await deletion, whichever tool wrote the state.
	cleanup []state.OldHalf
}

func (r Reader) deployedWith(ctx context.Context, files stackstate.Files, rec *state.Record) (d lastDeploy, err error) {
	sidecar, _, err := files.LoadSidecar(ctx)
	if err != nil && !state.IsNotFound(err) {
		return d, err
	}
	if sidecar != nil {
		d.cleanup = sidecar.Cleanup
	}
	digest, err := state.Digest(rec)
	if err != nil {
		return d, err
	}
	if d.generation = *cmp.Or(sidecar.For(digest), &state.Generation{}); !plainName().MatchString(d.generation.TemplateDigest) {
		return d, nil
	}
	obj, err := r.Objects.Get(ctx, layout.Template.Key(d.generation.TemplateDigest))
	if err == nil {
		d.template, err = template.Parse(obj.Body)
	}
	if err != nil && !errors.Is(err, objectstore.ErrNotFound) {
		return d, fmt.Errorf("reading the template of stack %s: %w", files.Name, err)
	}
	return d, nil
}

// parametersOf merges the parameter values of the last deploy with the template's defaults.
func parametersOf(gen state.Generation, declared *template.Template) []Value {
	all := map[string]Value{}
	for name, value := range gen.Parameters {
		all[name] = Value{Name: name, Text: value}
	}
	for name := range gen.NoEcho {
		all[name] = Value{Name: name, Secret: true}
	}
	for name, p := range declared.Parameters {
		v, given := all[name]
		switch {
		case p.NoEcho:
			v = Value{Name: name, Secret: true}
		case !given:
			v = Value{Name: name, Text: text(p.Default), Default: p.Default != nil}
		}
		if resourcetype.SensitivityOf(resourcetype.Place{Path: []string{name}}, v.Text) == resourcetype.SecretText {
			v = Value{Name: name, Secret: true}
		}
		v.Description = p.Description
		all[name] = v
	}
	return slices.SortedFunc(maps.Values(all), func(a, b Value) int { return cmp.Compare(a.Name, b.Name) })
}

// templateText returns the template that produced a stack's state, or "" if it is not stored.
func (r Reader) templateText(ctx context.Context, ref addrs.StackRef) (string, error) {
	files, rights, err := r.open(ctx, ref)
	if err != nil {
		return "", err
	}
	if !rights.Values {
		return "", diag.Diagnostics{{
			Severity: diag.Error, Code: codes.NotAdmitted, Summary: "the template needs the command state-pull in your admission rule",
			Next: "An administrator of the control plane can add it.",
		}}
	}
	rec, _, _, err := files.LoadLenient(ctx)
	if err != nil {
		return "", diag.From(err)
	}
	d, err := r.deployedWith(ctx, files, rec)
	if d.template == nil {
		return "", err
	}
	// Hide the defaults of NoEcho parameters, which release 0.1.0 left in the stored template.
	parameters, _ := d.template.Document["Parameters"].(map[string]any)
	for name, p := range d.template.Parameters {
		if declaration, ok := parameters[name].(map[string]any); ok && p.NoEcho {
			delete(declaration, "Default")
		}
	}
	var indented bytes.Buffer
	body, err := format.Marshal(withoutSecrets(d.template.Document))
	if err == nil {
		err = json.Indent(&indented, body, "", "  ")
	}
	return indented.String(), err
}

// withoutSecrets returns a template without the secrets that it spells out. A value that is only a reference stays.
func withoutSecrets(document map[string]any) any {
	masker := resourcetype.Masker{From: resourcetype.SecretText, Mask: func([]string, string) string { return diff.Mask }}

	// The first two steps know the type of a resource and the name of a parameter. The last one covers the rest, such as loops and mappings.
	for _, node := range jsonvalue.Nodes(document["Resources"]) {
		resource, _ := node.(map[string]any)
		if typeName, _ := resource["Type"].(string); typeName != "" && resource["Properties"] != nil {
			resource["Properties"], _ = masker.Value(resourcetype.Place{Type: typeName}, resource["Properties"])
		}
	}
	parameters, _ := document["Parameters"].(map[string]any)
	for name, node := range parameters {
		if declaration, _ := node.(map[string]any); declaration["Default"] != nil {
			declaration["Default"], _ = masker.Value(resourcetype.Place{Path: []string{name}}, declaration["Default"])
		}
	}
	masked, _ := masker.Value(resourcetype.Place{}, document)
	return masked
}

func (r Reader) changes(ctx context.Context, runIDs []string) (map[string][]diff.Change, map[string][]diff.OutputChange, error) {
	found := make([]*plan.StackView, len(runIDs))
	errs := make([]error, len(runIDs))
	each(len(runIDs), func(i int) { found[i], errs[i] = r.changesOf(ctx, runIDs[i]) })

	changes := map[string][]diff.Change{}
	outputs := map[string][]diff.OutputChange{}
	for i, id := range runIDs {
		if found[i] != nil && found[i].Changes != nil {
			changes[id] = found[i].Changes
		}
		if found[i] != nil && found[i].Outputs != nil {
			outputs[id] = found[i].Outputs
		}
	}
	return changes, outputs, errors.Join(errs...)
}

// changesOf returns the redacted changes of a stack's run. It returns nil if the caller may not read them, or if they are not stored.
func (r Reader) changesOf(ctx context.Context, runID string) (*plan.StackView, error) {
	if !plainName().MatchString(runID) {
		return nil, nil
	}
	h, err := r.Log.Header(ctx, runID)
	if errors.Is(err, runlog.ErrNotFound) && r.DirectLog != nil {
		h, err = r.DirectLog.Header(ctx, runID)
	}
	if errors.Is(err, runlog.ErrNotFound) || err == nil && (h.Kind != runlog.KindStack || !r.rights(h.Stack).Values) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("reading the header of run %s: %w", runID, err)
	}
	views, err := r.Plans(ctx, runID)
	if err != nil && !errors.Is(err, objectstore.ErrNotFound) && !format.IsRefused(err) {
		return nil, fmt.Errorf("reading the plan of run %s: %w", runID, err)
	}
	for _, v := range views {
		if v.Stack == "" || h.Stack == (addrs.StackRef{Account: v.Account, Region: v.Region, Name: v.Stack}) {
			return &v, nil
		}
	}
	return nil, nil
}
