package nested

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/model/assetname"
	"github.com/slipway-cdk/slipway/pkg/format"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run/acting"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/secret"
)

// request is what the run of a step is asked to do. around is the request of the run that the step belongs to.
func (p Provider) request(ctx context.Context, around request.Request, in runstore.OperationInput, step provider.Request) (request.Request, error) {
	a, parent := acting.Of(ctx), around.Stacks[0]
	req := around
	req.RunID, req.Root = RunOf(a.RunID, in.Salt, step.Token), around.VaultRun()
	if around.Width > 0 {
		req.Width = max(around.Width/max(len(parent.Nested), 1), 1) // the nested stacks may all run at once
	}
	req.Assets, req.After, req.PlanRun, req.ShownIn = nil, "", "", cmp.Or(around.PlanRun, around.ShownIn)
	req.Options.RecreateVia, req.Options.Orphans = nil, nil // they name resources of the stacks that were asked for
	if in.Operation.Await {
		req.Options.Wait = provider.WaitFull // its services may use something that the stack around it deletes
	}
	s := request.Stack{
		StackRef: RefOf(a.Stack, step.LogicalID), AccountPrefix: parent.AccountPrefix, DisplayName: parent.DisplayName + "/" + step.LogicalID, Role: parent.Role,
		Passed: &request.Passed{Parent: a.Stack.Name, LogicalID: step.LogicalID}, Constructs: parent.Constructs.In(step.LogicalID),
	}
	var err error
	switch {
	case plan.RoleOf(in.Operation.ID) == (plan.Role{Undo: true}):
		err = p.undo(ctx, a.RunID, parent, in.Operation, &req.Command, s.Passed)
	case Finishes(in.Operation):
		req.Command = runlog.CommandDeploy
		s.Passed.Of, err = p.forward(ctx, a.RunID, parent, in.Operation.LogicalID)
	case in.Operation.Action == plan.ActionDelete:
		req.Command = runlog.CommandDestroy
	default:
		req.Command, s.Tags, s.Passed.Hold = runlog.CommandDeploy, Tags(in.Properties["Tags"]), !in.Creates()
		if parent.AssetNames != nil {
			s.AssetNames = append([]string{}, assetname.Union(parent.AssetNames, parent.Nested[step.LogicalID].AssetNames)...)
		}
		s.NotificationARNs, _ = Topics(in.Properties, parent.NotificationARNs)
		source := parent.Nested[step.LogicalID]
		if url, ok := in.Properties["TemplateURL"].(string); ok && source.TemplateKey == "" {
			if source, err = p.Fetcher.Fetch(ctx, around, s.Name, url); err != nil {
				return req, err
			}
		}
		err = p.template(ctx, req.Root, &s, source, in.Properties["Parameters"], step.Properties["Parameters"])
	}
	req.Stacks = []request.Stack{s}
	return req, err
}

// undo says how a nested stack is brought back to what it was before an operation: the run that the operation was is taken back. What an
// earlier deployment has done is taken back as the nested stack's rollback journal tells, and what that had created goes.
func (p Provider) undo(ctx context.Context, runID string, parent request.Stack, back plan.Operation, command *runlog.Command, passed *request.Passed) (err error) {
	*command = runlog.CommandRollback
	if passed.Of, err = p.forward(ctx, runID, parent, back.Undoes); err != nil || passed.Of != "" {
		return err
	}
	if back.Action == plan.ActionDelete {
		*command = runlog.CommandDestroy
		return nil
	}
	var file struct {
		Replay plan.Replay `json:"replay"`
	}
	if err := runstore.Get(ctx, p.Objects, runstore.PlanKey(runID), &file); err != nil {
		return err
	}
	passed.Deployment = DeploymentUndoneBy(file.Replay, back.ID)
	return nil
}

// DeploymentUndoneBy returns what the run IDs begin with of the deployment that an operation of a rollback reverts.
func DeploymentUndoneBy(replay plan.Replay, opID string) (prefix string) {
	for _, entry := range replay.Entries {
		if slices.Contains(entry.Operations, opID) {
			prefix, _, _ = strings.Cut(replay.Segments[entry.Segment].RunID, "-")
		}
	}
	return prefix
}

// forward is the run that an operation of the stack around was: of this run, or of the one that this run belongs to. "" is an
// operation of neither.
func (p Provider) forward(ctx context.Context, runID string, parent request.Stack, opID string) (string, error) {
	belongs := []string{runID}
	if parent.Passed != nil && parent.Passed.Of != "" {
		belongs = append(belongs, parent.Passed.Of)
	}
	for _, id := range belongs {
		op, err := p.Runs.Op(ctx, id, opID)
		switch {
		case err == nil:
			return op.ChildRun, nil
		case !errors.Is(err, runlog.ErrNotFound):
			return "", fmt.Errorf("reading %s of run %s: %w", opID, id, err)
		}
	}
	return "", nil
}

// template gives a nested stack its template, and the parameters that are passed to it: sealed as they may be stored, and in clear.
// Whatever the stack around it holds to be secret is so here as well, whether or not the nested template says it.
func (p Provider) template(ctx context.Context, root string, s *request.Stack, of request.Nested, sealed, clear any) error {
	if of.TemplateKey == "" {
		return &provider.Error{Kind: provider.KindInvalid, Code: Failed, Message: "the template of nested stack " + s.Name + " is not in the cloud assembly"}
	}
	s.TemplateKey, s.Defaults, s.Nested = of.TemplateKey, of.Defaults, of.Nested
	passed, _ := sealed.(map[string]any)
	if len(passed) == 0 {
		return nil
	}
	known, _ := clear.(map[string]any)
	values := map[string]string{}
	var hidden []string
	for _, name := range slices.Sorted(maps.Keys(passed)) {
		value := passed[name]
		if isSealed(value) {
			hidden, value = append(hidden, name), known[name]
		}
		text, ok := Text(value)
		if !ok {
			return &provider.Error{Kind: provider.KindInvalid, Code: Failed, Message: "the parameter " + name + " of nested stack " + s.Name + " is not a string"}
		}
		values[name] = text
	}
	body, err := p.Objects.Get(ctx, of.TemplateKey)
	if err != nil {
		return fmt.Errorf("reading the template of nested stack %s: %w", s.Name, err)
	}
	source := body.Body
	if len(hidden) > 0 {
		if source, err = withNoEcho(source, hidden); err != nil {
			return fmt.Errorf("reading the template of nested stack %s: %w", s.Name, err)
		}
		if s.TemplateKey, err = runstore.KeepTemplate(ctx, p.Objects, source, "template of nested stack "+s.Name); err != nil {
			return err
		}
	}
	s.Parameters, s.NoEcho, err = secrets.SealParameters(ctx, p.Vault, root, source, values)
	return err
}

// isSealed reports whether a part of a value stands in the vault.
func isSealed(v any) bool {
	found := false
	secret.Leaves(v, func(leaf any) any {
		_, _, sealed := secret.ParseHandle(leaf)
		found = found || sealed
		return leaf
	})
	return found
}

// withNoEcho is a template that declares the given parameters as NoEcho.
func withNoEcho(source []byte, parameters []string) ([]byte, error) {
	var sections map[string]json.RawMessage
	var declared map[string]map[string]any
	if err := runstore.Unmarshal(source, &sections); err != nil {
		return nil, err
	}
	if len(sections["Parameters"]) == 0 {
		return source, nil
	}
	if err := runstore.Unmarshal(sections["Parameters"], &declared); err != nil {
		return nil, err
	}
	for name, p := range declared {
		if slices.Contains(parameters, name) && p != nil {
			p["NoEcho"] = true
		}
	}
	var err error
	if sections["Parameters"], err = format.Marshal(declared); err != nil {
		return nil, err
	}
	return format.Marshal(sections)
}
