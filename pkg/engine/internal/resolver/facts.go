package resolver

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/crossstack"
	"github.com/slipway-cdk/slipway/pkg/state/restore"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// Gatherer gathers the FactSet of a stack from its request, the state bucket and the account. It only reads, and keeps no state between
// calls. It sends a request to the account only for a value that the template uses.
type Gatherer struct {
	Objects objectstore.Store
	States  stackstate.Bucket
	Account Account
	Lookups Lookups
	Sealing secrets.Vault
	Clock   clock.Clock
	// Sources are the stacks from which a refactor may move resources into the stack. It takes over their zones.
	Sources []*workingstate.State
	// ReadOnlyRole is true in a diff whose role may lack permissions that the deploy has. A denied lookup then has the code codes.NotChecked.
	ReadOnlyRole bool
}

// Lookups are the optional requests that a plan makes to an account. Each field may be empty.
type Lookups struct {
	// Attributes serves Fn::ValueOf. Without it, an assertion that needs that function is an error.
	Attributes Attributes
	// TypeSchemas describes the types that are registered in the account. Without it, such a type is unknown.
	TypeSchemas Registry
	// RegionalTypes finds the types that a region lacks. The sandbox has every type, and leaves it nil.
	RegionalTypes RegionalTypes
	// Inventory lists resources, for imports and rehearsals.
	Inventory Inventory
	// ExternalStacks reads the stacks of CloudFormation and of other accounts. Without it, a reference sees only this state bucket.
	ExternalStacks ExternalStacks
	// Roles checks the RoleArn of a reference. The sandbox has no trust policies, and leaves it nil.
	Roles Roles
	// Permissions checks a rehearsal against the role's policies. The sandbox has none, and leaves it nil.
	Permissions Permissions
	// Responses knows where the handlers of custom resources respond. The sandbox has no network, and leaves it nil.
	Responses Responses
	// DefaultSubnets narrows the zones of Fn::GetAZs. Without it, the function returns all zones.
	DefaultSubnets DefaultSubnets
	// Simulated is true if the account is the sandbox. Functions and checks then don't fail on the values that it has made up.
	Simulated bool
	// MakeUpMissing supplies made-up values for the SSM parameters, exports and outputs that the sandbox lacks. It needs Simulated.
	MakeUpMissing bool
}

// Responses checks the bucket that receives the responses of the context's stack.
type Responses interface {
	// CheckRegion returns a warning if the bucket is in another region than the stack, and otherwise nil.
	CheckRegion(ctx context.Context) *diag.Diagnostic
}

// Permissions evaluates the policies of the role that deploys the context's stack.
type Permissions interface {
	// MissingPermissions returns a warning for each resource whose needs the policies don't allow, or one that says why that is not known.
	MissingPermissions(ctx context.Context, needs []plan.Need) diag.Diagnostics
}

// Account makes the requests to AWS that every plan may need. It uses the stack's role.
type Account interface {
	// Zones returns the names of a region's available availability zones, sorted.
	Zones(ctx context.Context, account, region string) ([]string, error)
	// SSMParameter returns the value of a parameter for AWS::SSM::Parameter::Value<…>.
	SSMParameter(ctx context.Context, account, region, name string) (string, error)
}

// Attributes reads the attributes for Fn::ValueOf in the Rules of a template.
type Attributes interface {
	// Attribute returns an attribute of a VPC, a subnet or a security group. typeName and name are those of intrinsic.RuleAttribute. A
	// missing tag is "". If nothing can be found out about the ID, known is false, and the rules that depend on it are not checked.
	Attribute(ctx context.Context, account, region, typeName, id, name string) (value string, known bool, err error)
}

// Inventory lists the resources of an account, for imports and rehearsals.
type Inventory interface {
	// Identifiers lists the resources of a type. An error of type diag.Diagnostics means that the type can't be listed.
	Identifiers(ctx context.Context, account, region, typeName string) ([]string, error)
}

// FactSet is everything outside a stack's own state that its template's values depend on. A run gathers the facts once, when it is planned,
// and stores them with its plan, so that every later step resolves the template against the same values.
//
// The stored form has no NoEcho values. Seal puts those into the run vault, and Open reads them back.
type FactSet struct {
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
	// OmittedZones has the available zones that Zones lacks, by region.
	OmittedZones map[string][]string `json:"omittedZones,omitempty"`
	// Outside has the known values that were read from outside the stack.
	Outside restore.Outside `json:"outside,omitempty"`
	// Types has the schemas that were read from the account's registry. Schemas adds to it while the stack is planned.
	Types schema.Registered `json:"types,omitempty"`

	// clear has the values of the NoEcho parameters and of the secrets from other stacks. Given has the other parameters, as the strings
	// that were given.
	clear map[string]any
	Given map[string]string `json:"-"`
	// unknown lists the parameters whose value depends on the deploy of another stack. Undecided is the reason why the template can't be
	// planned without one of them. Both are only set in a plan that is displayed and not executed.
	unknown   []string
	Undecided string `json:"-"`
	// Reads lists the IDs of the earlier stacks of the deployment that values come from.
	Reads []string `json:"-"`
	// outside has the current values that were read from other stacks and from SSM parameters. None of them is in clear text if it is
	// secret.
	outside []any
	// planned has the keys of Outside whose values come from the plan of an earlier stack.
	planned map[string]bool
	// plannedReads has the imports and outputs that ImportedFrom and OutputsFrom lack for that reason.
	plannedReads crossstack.Reads
	// producers are the outputs in other stacks' state that values come from, by their intrinsic.Foreign names.
	producers map[string]producer
	// madeUp describes the values that the sandbox lacks and has made up.
	madeUp []string

	// pendingImports and pendingOutputs are the values that are unknown until another stack of the deployment has been deployed. They are
	// only set in a plan that is displayed and not executed.
	pendingImports map[string]bool
	pendingOutputs map[string]bool
}

// Scope returns the scope for an intrinsic.Resolver. It has no resources yet.
func (f FactSet) Scope(t *template.Template) *intrinsic.Scope {
	return &intrinsic.Scope{
		Template: t, Parameters: f.values(), Conditions: f.Conditions, Pseudo: f.Pseudo,
		Imports: f.revealed(intrinsic.ExportPrefix, f.Imports), PendingImports: f.pendingImports,
		StackOutputs: f.revealed(intrinsic.OutputPrefix, f.StackOutputs), PendingStackOutputs: f.pendingOutputs,
		Zones: f.Zones, Schema: f.Types.Lookup,
	}
}

// Places returns the secrets.Places of a stack's template. masked has the digests from the stack's sidecar.
func (f FactSet) Places(vault secrets.Vault, s request.Stack, t *template.Template, masked map[string]string) *secrets.Places {
	return &secrets.Places{Vault: vault, Stack: s, Template: t, NoEcho: f.NoEcho, Types: f.Types, Unmarked: *f.Scope(t), Masked: masked}
}

// values returns the parameters as expressions see them. A parameter that is kept or has no value yet is an intrinsic.Unknown.
func (f FactSet) values() map[string]any {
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
func (f *FactSet) Seal(ctx context.Context, vault *secret.Vault, root string) error {
	if len(f.clear) == 0 {
		return nil
	}
	entryID, err := vault.Put(ctx, root, f.clear)
	f.NoEcho.EntryID = entryID
	return err
}

// Open reads the values that Seal has stored back from the vault.
func (f *FactSet) Open(ctx context.Context, vault *secret.Vault, root string) error {
	if f.NoEcho.EntryID == "" {
		return nil
	}
	if vault == nil {
		return secrets.ErrNoVault
	}
	return vault.Get(ctx, root, f.NoEcho.EntryID, &f.clear)
}

// ParameterDigest returns a digest of the parameter values, which binds a run to its plan. It leaves out the values that are read from SSM
// parameters and other stacks, because another stack of the deployment may write them between the plan and the run.
func (f FactSet) ParameterDigest(t *template.Template) (string, error) {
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

// OutsideDigest returns a digest of the values that the stack reads and that its deployment does not write.
func (f FactSet) OutsideDigest() string {
	return runstore.Digest(fmt.Sprintf("%q %q", f.outside, f.Zones))
}

// Generation returns what the sidecar will store about the parameters of each state that the run saves.
func (f FactSet) Generation(given map[string]string) state.Generation {
	gen := state.Generation{Account: f.Pseudo.AccountID, Parameters: given, NoEcho: f.NoEcho.Recorded}
	gen.Extensions.Conditions.SetOrClear(f.NoEcho.Conditions, len(f.NoEcho.Conditions) > 0)
	gen.Extensions.Outside.SetOrClear(f.Outside, len(f.Outside) > 0)
	return f.WithZones(gen)
}

// Gather fetches the facts of one stack, whose current state is ws. It also returns the template with its loops and computed names
// expanded, which all later steps must use. Problems with the template or its parameters are diagnostics. An error is a failure of a store.
func (g Gatherer) Gather(ctx context.Context, req request.Request, s request.Stack, t *template.Template, ws *workingstate.State, pseudo intrinsic.Pseudo, earlier *EarlierStacks) (FactSet, *template.Template, diag.Diagnostics, error) {
	pseudo.NotificationARNs = s.NotificationARNs
	pseudo.Simulated = g.Lookups.Simulated
	f := FactSet{Pseudo: pseudo, Outside: restore.Outside{}, planned: map[string]bool{}}
	params, err := g.parameters(ctx, req.VaultRun(), s, t, ws.Generation)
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
	if more, err = g.fetchReferences(ctx, req, s, needs, earlier, deployed{ws, t}, &f); err != nil {
		return f, nil, nil, err
	}
	diags = append(diags, more...)
	if more, err = g.fetchZones(ctx, req, s, ws, needs.Zones, &f); err != nil || more.HasErrors() {
		return f, nil, append(diags, more...), err
	}
	diags = append(diags, more...)
	if more, err = g.fetchSecrets(ctx, req.VaultRun(), s.StackRef, earlier, &f); err != nil {
		return f, nil, nil, err
	}
	diags = append(diags, more...)
	diags = append(diags, f.warnOfMadeUp(s)...)
	f.noteOutside(t)
	f.Types, more = g.Types(ctx, s.StackRef, liveTypes(t, f.Conditions))
	return f, t, append(diags, more...), nil
}
