// Package facts gathers everything outside of a stack's record that its template's values depend on: parameters, conditions,
// exports and outputs of other stacks, zones. What earlier stacks of the same deployment will publish counts, too.
package resolver

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/model/stackstate"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/format"
	"github.com/slipway-cdk/slipway/pkg/intrinsic"
	"github.com/slipway-cdk/slipway/pkg/objectstore"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/run/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/schema"
	"github.com/slipway-cdk/slipway/pkg/secret"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// Gatherer gathers facts.
type Gatherer struct {
	Objects objectstore.Store
	States  stackstate.Bucket
	Account Account
	Lookups Lookups
	Sealing secrets.Vault
}

// Lookups are the optional requests that a plan makes to an account. Each field may be nil.
type Lookups struct {
	// Attributes serves Fn::ValueOf. Without it, the rules that use that function are not checked.
	Attributes Attributes
	// TypeSchemas describes the types that are registered in the account. Without it, such a type is unknown.
	TypeSchemas Registry
	// Inventory lists resources, for imports and rehearsals.
	Inventory Inventory
	// ExternalStacks reads the stacks of CloudFormation and of other accounts. Without it, a reference sees only this state bucket.
	ExternalStacks Beyond
	// Roles checks the RoleArn of a reference. The sandbox has no trust policies, and leaves it nil.
	Roles Roles
}

// Account are what a plan needs to know of AWS, read under the stack's role.
type Account interface {
	// Zones returns the names of a region's available availability zones, sorted.
	Zones(ctx context.Context, account, region string) ([]string, error)
	// SSMParameter returns the value of a parameter for AWS::SSM::Parameter::Value<…>.
	SSMParameter(ctx context.Context, account, region, name string) (string, error)
}

// Attributes is what Set may tell as well: the attributes that Fn::ValueOf reads in the Rules of a template.
type Attributes interface {
	// Attribute returns one of a VPC, a subnet or a security group, as intrinsic.RuleAttribute names type and attribute. A tag
	// that is not there is "". Where nothing can be known of the id, known is false, and what depends on it is not checked.
	Attribute(ctx context.Context, account, region, typeName, id, name string) (value string, known bool, err error)
}

// Inventory is what an Account may tell as well, for imports and rehearsals.
type Inventory interface {
	// Identifiers lists the resources of a type. Diagnostics say that it can't be listed.
	Identifiers(ctx context.Context, account, region, typeName string) ([]string, error)
}

// Facts is everything outside the record that a template's values depend on, fetched once when a run opens:
// every later step of the run resolves against the same facts.
type Facts struct {
	Parameters map[string]any   `json:"parameters,omitempty"`
	NoEcho     secrets.NoEcho   `json:"noEcho,omitzero"`
	Conditions map[string]bool  `json:"conditions,omitempty"`
	Pseudo     intrinsic.Pseudo `json:"pseudo"`
	// Imports are the values of exports that the template imports; ImportedFrom names their producers.
	Imports      map[string]any `json:"imports,omitempty"`
	ImportedFrom []state.Import `json:"importedFrom,omitempty"`
	// StackOutputs are the values of Fn::GetStackOutput, by intrinsic.StackOutput.Key.
	StackOutputs map[string]any      `json:"stackOutputs,omitempty"`
	OutputsFrom  []state.OutputRead  `json:"outputsFrom,omitempty"`
	Zones        map[string][]string `json:"zones,omitempty"`
	// Types are the resource types that only the registry of the account describes.
	Types schema.Registered `json:"types,omitempty"`

	// clear are the bound values of the NoEcho parameters; given the texts of the others, as they were given.
	clear map[string]any
	Given map[string]string
	// unknown are the parameters whose value the deploy of another stack decides, and undecided says why the template can't be
	// read without one of them. They only exist while a plan is shown.
	unknown   []string
	Undecided string
	// reads are the earlier stacks of the deployment that values come from.
	Reads []string
	// outside are the values, none of them a secret, that come from other stacks and SSM parameters as they are now.
	outside []any
	// producers are the outputs in other stacks' state that values come from, by their intrinsic.Foreign names.
	producers map[string]producer

	// pendingImports and pendingOutputs are known after another stack of the same deployment has run. They
	// only exist while a plan is shown.
	pendingImports map[string]bool
	pendingOutputs map[string]bool
}

// Scope builds the resolver's scope, without resources.
func (f Facts) Scope(t *template.Template) *intrinsic.Scope {
	return &intrinsic.Scope{
		Template: t, Parameters: f.values(), Conditions: f.Conditions, Pseudo: f.Pseudo,
		Imports: f.revealed(intrinsic.ExportPrefix, f.Imports), PendingImports: f.pendingImports,
		StackOutputs: f.revealed(intrinsic.OutputPrefix, f.StackOutputs), PendingStackOutputs: f.pendingOutputs,
		Zones: f.Zones, Schema: f.Types.Lookup,
	}
}

// Places returns the judge of the secret places in a stack's template. masked has the digests of the stack's sidecar.
func (f Facts) Places(vault secrets.Vault, s request.Stack, t *template.Template, masked map[string]string) *secrets.Places {
	return &secrets.Places{Vault: vault, Stack: s, Template: t, NoEcho: f.NoEcho, Types: f.Types, Unmarked: *f.Scope(t), Masked: masked}
}

// values are the parameters as expressions see them: a kept value is not known, nor one that is not passed yet.
func (f Facts) values() map[string]any {
	if len(f.clear)+len(f.NoEcho.Kept)+len(f.unknown) == 0 {
		return f.Parameters
	}
	all := maps.Clone(f.Parameters)
	if all == nil {
		all = map[string]any{}
	}
	maps.Copy(all, f.clear)
	for _, name := range slices.Concat(f.NoEcho.Kept, f.unknown) {
		all[name] = intrinsic.Unknown{Refs: []string{secrets.KeptPrefix + name}}
	}
	return all
}

// Seal puts the values of a run's NoEcho parameters into the vault, for its later steps.
func (f *Facts) Seal(ctx context.Context, vault *secret.Vault, root string) error {
	if len(f.clear) == 0 {
		return nil
	}
	handle, err := vault.Put(ctx, root, f.clear)
	f.NoEcho.Handle = handle
	return err
}

// Open reads them back.
func (f *Facts) Open(ctx context.Context, vault *secret.Vault, root string) error {
	if f.NoEcho.Handle == "" {
		return nil
	}
	if vault == nil {
		return secrets.ErrNoVault
	}
	return vault.Get(ctx, root, f.NoEcho.Handle, &f.clear)
}

// ParameterDigest tells two sets of values apart, for the binding of a run to its plan. What is read from SSM parameters or
// other stacks is none of them: another stack of the deployment may write it in between.
func (f Facts) ParameterDigest(t *template.Template) (string, error) {
	digests := maps.Clone(f.NoEcho.Digests)
	maps.DeleteFunc(digests, func(name, _ string) bool {
		declared := t.Parameters[name]
		if declared == nil {
			return true
		}
		_, ssm := declared.SSMType()
		return ssm
	})
	if len(digests) == 0 {
		digests = nil
	}
	body, err := format.Marshal([]any{f.Given, digests})
	if err != nil {
		return "", fmt.Errorf("digesting the parameters: %w", err)
	}
	return runstore.Digest(string(body)), nil
}

// OutsideDigest tells whether something has changed that the stack reads and its deployment does not write.
func (f Facts) OutsideDigest() string {
	return runstore.Digest(fmt.Sprintf("%q %q", f.outside, f.Zones))
}

// Generation is what the sidecar will say of the parameters of the records that the run saves.
func (f Facts) Generation(given map[string]string) state.Generation {
	gen := state.Generation{Account: f.Pseudo.AccountID, Parameters: given, NoEcho: f.NoEcho.Recorded}
	if len(f.NoEcho.Conditions) > 0 {
		if raw, err := format.Marshal(f.NoEcho.Conditions); err == nil {
			gen.Extra = map[string]json.RawMessage{conditionsMember: raw}
		}
	}
	return gen
}

// Gather fetches the facts of one stack. It returns the template with its loops and computed names written
// out, which everything after it works on. l holds what is deployed of it. An error is a failure of a
// store.
func (g Gatherer) Gather(ctx context.Context, req request.Request, s request.Stack, t *template.Template, l *workingstate.State, pseudo intrinsic.Pseudo, earlier *EarlierStacks) (Facts, *template.Template, diag.Diagnostics, error) {
	pseudo.NotificationARNs = s.NotificationARNs
	former := l.Record.Former()
	pseudo.StackName, pseudo.StackID = cmp.Or(former.StackName, pseudo.StackName), cmp.Or(former.StackID, pseudo.StackID)
	f := Facts{Pseudo: pseudo}
	params, err := g.parameters(ctx, req.VaultRun(), s, t, l.Generation)
	if err != nil {
		diags, err := runstore.AsDiagnostics(err)
		return f, nil, diags, err
	}
	ssm, diags := g.ssmParameters(ctx, req, s, params, earlier, &f)
	if diags.HasErrors() {
		return f, nil, diags, nil
	}
	diags, err = params.bind(ctx, &f, ssm)
	if err != nil {
		if diags, err := runstore.AsDiagnostics(err); err == nil {
			return f, nil, diags, nil
		}
		return f, nil, nil, err
	}
	if diags.HasErrors() {
		return f, nil, diags, nil
	}
	t = params.t

	needs, more := intrinsic.Needed(f.Scope(t))
	if diags = append(diags, more...); diags.HasErrors() {
		return f, nil, diags, nil
	}
	f.Zones = map[string][]string{}
	for _, region := range needs.Zones {
		zones, err := g.Account.Zones(ctx, s.Account, region)
		if err != nil {
			return f, nil, append(diags, diag.Diagnostic{
				Severity: diag.Error, Stack: s.Name, Summary: "the availability zones of " + region + " can't be read", Detail: err.Error(),
			}), nil
		}
		f.Zones[region] = zones
	}
	if more, err = g.fetchReferences(ctx, req, s, needs, earlier, deployed{l, t}, &f); err != nil {
		return f, nil, nil, err
	}
	diags = append(diags, more...)
	if more, err = g.fetchSecrets(ctx, req.VaultRun(), s.StackRef, earlier, &f); err != nil {
		return f, nil, nil, err
	}
	diags = append(diags, more...)
	f.Types, more = g.Types(ctx, s.StackRef, liveTypes(t, f.Conditions))
	return f, t, append(diags, more...), nil
}

// PseudoOf gives the pseudo parameters of a stack: one that cdkd has deployed keeps the stack id that its names
// were made from.
func PseudoOf(s request.Stack, rec *state.Record) intrinsic.Pseudo {
	// What is named after a nested stack must have a name that services take.
	legal := strings.ReplaceAll(s.Name, "~", "-")
	p := intrinsic.PseudoFor(s.Account, s.Region, legal)
	if rec == nil {
		return p
	}
	if legal != s.Name && namedAfter(rec, s.Name) {
		p = intrinsic.PseudoFor(s.Account, s.Region, s.Name) // cdkd has deployed it
	}
	recorded := make([]any, 0, len(rec.Resources)+1)
	recorded = append(recorded, rec.Outputs)
	for _, r := range rec.Resources {
		recorded = append(recorded, r.Properties, r.PhysicalID)
	}
	return p.WithRecordedStackID(recorded...)
}

// namedAfter reports whether something in a nested stack is named after it as cdkd calls it.
func namedAfter(rec *state.Record, name string) bool {
	for _, r := range rec.Resources {
		if r.ResourceType == runstore.NestedStack {
			continue // its own id is made from that
		}
		text, err := format.Marshal([]any{r.PhysicalID, r.Properties})
		if err == nil && strings.Contains(string(text), name) {
			return true
		}
	}
	return false
}

// conditionsMember is the member of a generation that holds them.
const conditionsMember = "noEchoConditions"
