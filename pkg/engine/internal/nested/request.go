package nested

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/asset/assetname"
	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// childRequest builds the request of the child run for a step. parentReq is the request of the run that the step belongs to.
func (p Provider) childRequest(ctx context.Context, parentReq request.Request, in runstore.OperationInput, step provider.Request) (request.Request, error) {
	a := acting.Of(ctx)
	parent := parentReq.Stacks[0]

	req := parentReq.ForNested(RunOf(a.RunID, in.Salt, step.Token))
	req.Options.NoRollback = req.Options.NoRollback || in.NoRollback
	if in.Wait == provider.WaitFull {
		req.Options.Wait = provider.WaitFull // The parent has to await a nested stack whose operations it does not know.
	}

	s := parent.Child(RefOf(a.Stack, step.LogicalID), step.LogicalID)
	s.Passed = &request.Passed{Parent: a.Stack.Name, LogicalID: step.LogicalID, Recreated: in.Resend.Names}
	s.Restore = parent.Restore.Below(s.Name)

	var err error
	switch {
	case in.Operation.Phase == plan.PhaseRollback && in.Operation.Action == plan.ActionUpdate && in.Operation.Undoes == "":
		// A follow-up reverts nothing, so it selects a run that has no changes in the journal.
		req.Command = runlog.CommandRollback
		s.Passed.Deployment = req.RunID
	case in.Operation.Role().Reverts():
		err = p.setRollback(ctx, a.RunID, parent, in.Operation, &req.Command, s.Passed)
	case RunsHeldCleanup(in.Operation):
		req.Command = runlog.CommandDeploy
		s.Passed.Of, err = p.childRunOf(ctx, a.RunID, parent, in.Operation.LogicalID)
	case in.Operation.Action == plan.ActionDelete:
		req.Command = runlog.CommandDestroy
		if DestroysInRollback(parentReq) {
			s.Passed.Deployment = parent.Passed.Deployment
		}
	default:
		req.Command = runlog.CommandDeploy
		s.Tags = Tags(in.Properties["Tags"])
		s.Passed.Hold = !in.Creates()
		if parent.AssetNames != nil {
			s.AssetNames = append([]string{}, assetname.Union(parent.AssetNames, parent.Nested[step.LogicalID].AssetNames)...)
		}
		s.NotificationARNs, _ = Topics(in.Properties, parent.NotificationARNs)
		source := parent.Nested[step.LogicalID]
		if url, ok := in.Properties["TemplateURL"].(string); ok && source.TemplateKey == "" {
			if source, err = p.Fetcher.Fetch(ctx, parentReq, s.Name, url); err != nil {
				return req, err
			}
		}
		err = p.setTemplate(ctx, req.Root, &s, source, in.Properties["Parameters"], step.Properties["Parameters"])
	}

	req.Stacks = []request.Stack{s}
	return req, err
}

// setRollback chooses how a child run reverts an operation on a nested stack. If the operation belongs to the current deployment, its child
// run is rolled back. Otherwise a nested stack that the earlier deployment created is destroyed, and one that it updated is rolled back
// from its rollback journal.
func (p Provider) setRollback(ctx context.Context, runID string, parent request.Stack, op plan.Operation, command *runlog.Command, passed *request.Passed) (err error) {
	*command = runlog.CommandRollback
	if passed.Of, err = p.childRunOf(ctx, runID, parent, op.Undoes); err != nil || passed.Of != "" {
		return err
	}
	if op.Action == plan.ActionDelete {
		*command = runlog.CommandDestroy
	}
	var file struct {
		Replay plan.Replay `json:"replay"`
	}
	if err := runstore.Get(ctx, p.Objects, runstore.PlanKey(runID), &file); err != nil {
		return err
	}
	passed.Deployment = strings.Join(DeploymentsUndoneBy(file.Replay, op.ID), workingstate.PrefixSeparator)
	return nil
}

// DestroysInRollback reports whether a run destroys a nested stack because the earlier deployment that created it is rolled back.
func DestroysInRollback(req request.Request) bool {
	passed := req.Stacks[0].Passed
	return req.Command == runlog.CommandDestroy && passed != nil && passed.Deployment != ""
}

// RevertsSeveral reports whether a run rolls a nested stack back through several earlier deployments.
func RevertsSeveral(req request.Request) bool {
	passed := req.Stacks[0].Passed
	return passed != nil && strings.Contains(passed.Deployment, workingstate.PrefixSeparator)
}

// Creates reports whether a run creates a nested stack, which its parent does not list yet.
func Creates(req request.Request) bool {
	passed := req.Stacks[0].Passed
	return req.Command == runlog.CommandDeploy && passed != nil && !passed.Hold && passed.Of == ""
}

// DeploymentsUndoneBy returns, for each deployment that a rollback operation reverts, the common prefix of its run IDs.
func DeploymentsUndoneBy(replay plan.Replay, opID string) (prefixes []string) {
	for _, entry := range replay.Entries {
		if slices.Contains(entry.Operations, opID) {
			prefix, _, _ := strings.Cut(replay.Segments[entry.Segment].RunID, "-")
			prefixes = append(prefixes, prefix)
		}
	}
	return prefixes
}

// childRunOf returns the child run of an operation of the parent stack. It looks in the given run, and then in the run which that one
// finishes or rolls back. It returns "" if neither has the operation.
func (p Provider) childRunOf(ctx context.Context, runID string, parent request.Stack, opID string) (string, error) {
	runIDs := []string{runID}
	if parent.Passed != nil && parent.Passed.Of != "" {
		runIDs = append(runIDs, parent.Passed.Of)
	}
	for _, id := range runIDs {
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

// setTemplate sets the template and the parameters of a nested stack. sealed has the parameters with vault references in place of secrets, and
// clear has them in plaintext. A value that is secret in the parent stays secret, even if the nested template does not declare it NoEcho.
func (p Provider) setTemplate(ctx context.Context, root string, s *request.Stack, of request.Nested, sealed, clear any) error {
	if of.TemplateKey == "" {
		return &provider.Error{Kind: provider.KindInvalid, Code: codeStackFailed, Message: "the template of nested stack " + s.Name + " is not in the cloud assembly"}
	}
	s.TemplateKey = of.TemplateKey
	s.Defaults = of.Defaults
	s.Nested = of.Nested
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
			hidden = append(hidden, name)
			value = known[name]
		}
		text, ok := Text(value)
		if !ok {
			return &provider.Error{Kind: provider.KindInvalid, Code: codeStackFailed, Message: "the parameter " + name + " of nested stack " + s.Name + " is not a string"}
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

// isSealed reports whether any part of a value is a vault reference.
func isSealed(v any) bool {
	return jsonvalue.Any(v, func(leaf any) bool {
		_, _, sealed := secret.ParseHandle(leaf)
		return sealed
	})
}

// withNoEcho returns a copy of a template that declares the given parameters as NoEcho.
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
