package planner

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/limits"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
	"github.com/slipway-cdk/slipway/pkg/template/budget"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// nestedStack is what the plan of a parent knows about one of its nested stacks.
type nestedStack struct {
	logicalID string
	// gone is true if the nested stack is removed from its parent. retained is true if its resources then stay in AWS.
	gone, retained bool
	parameters     map[string]string
	unknown, same  []string
	tags           map[string]string
	topics         []string
	topicsPending  bool
	// url is its TemplateURL. It is empty if the URL is secret, or if it is unknown until the parent is deployed (urlPending).
	url        string
	urlPending bool
	// undecided says why its parameters are unknown. It is empty otherwise.
	undecided string
	// reverts are the deployments whose changes a rollback reverts in it.
	reverts []string
}

// nestedIn returns the nested stacks of a template with the values that it passes to them, and the nested stacks that are only in the state
// (docs/maintainers/state-format.md#nested-stacks).
func nestedIn(v *secrets.Places, rec *state.Record, result diff.Result) ([]nestedStack, diag.Diagnostics) {
	var found []nestedStack
	var diags diag.Diagnostics
	live := map[string]bool{}
	for _, id := range v.Template.Order {
		r := v.Template.Resources[id]
		if r == nil || !resourcetype.IsStack(r.Type) || !v.Template.Live(id, v.Unmarked.Conditions) {
			continue
		}
		live[id] = true
		n := nestedStack{logicalID: id}
		diags = append(diags, n.readTopics(result.Desired[id], result.SecretPaths(id), v.Stack.NotificationARNs)...)
		diags = append(diags, n.readInputs(result.Desired[id], result.SecretPaths(id))...)
		if !slices.ContainsFunc(result.SecretPaths(id), func(p jsonvalue.Path) bool { return p[0] == "TemplateURL" }) {
			n.url, _ = result.Desired[id]["TemplateURL"].(string)
			_, n.urlPending = result.Desired[id]["TemplateURL"].(intrinsic.Unknown)
		}
		n.same = passedAsBefore(id, n.unknown, result.Changes)
		found = append(found, n)
	}
	if rec == nil {
		return found, diags
	}
	for _, id := range slices.Sorted(maps.Keys(rec.Resources)) {
		if !resourcetype.IsStack(rec.Resources[id].ResourceType) || live[id] {
			continue
		}
		i := slices.IndexFunc(result.Changes, func(c diff.Change) bool { return c.LogicalID == id })
		found = append(found, nestedStack{logicalID: id, gone: true, retained: i >= 0 && result.Changes[i].Retain})
	}
	return found, diags
}

// readInputs reads the tags and parameters from the resolved properties of a nested stack. It treats a secret as unknown, because the
// nested template may use the value anywhere and need not declare the parameter NoEcho.
func (n *nestedStack) readInputs(properties map[string]any, secrets []jsonvalue.Path) diag.Diagnostics {
	hidden := func(name string) bool {
		return slices.ContainsFunc(secrets, func(p jsonvalue.Path) bool {
			return p[0] == "Parameters" && (len(p) == 1 || p[1] == name)
		})
	}
	n.tags = nested.Tags(properties["Tags"])
	var diags diag.Diagnostics
	switch values := properties["Parameters"].(type) {
	case nil:
	case map[string]any:
		n.parameters = map[string]string{}
		for _, name := range slices.Sorted(maps.Keys(values)) {
			text, scalar := nested.Text(values[name])
			_, unknown := values[name].(intrinsic.Unknown)
			switch {
			case unknown, hidden(name), strings.Contains(text, secret.Mask):
				n.unknown = append(n.unknown, name)
			case scalar:
				n.parameters[name] = text
			default:
				diags = append(diags, diag.Diagnostic{
					Severity: diag.Error, Code: "invalid_nested_stack", LogicalID: n.logicalID, Path: "Properties.Parameters." + name,
					Summary: "the parameter " + name + " of a nested stack must be a text or a list of texts",
				})
			}
		}
	default:
		n.undecided = "its Parameters are known after the deploy of its parent"
	}
	return diags
}

// passedAsBefore returns those of the given parameters of a nested stack that its parent's changes don't affect.
func passedAsBefore(id string, parameters []string, changes []diff.Change) []string {
	same := slices.Clone(parameters)
	for _, c := range changes {
		if c.LogicalID != id {
			continue
		}
		if c.Action == diff.ActionCreate || c.Action == diff.ActionReplace {
			return nil
		}
		for _, pc := range c.Changes {
			same = slices.DeleteFunc(same, func(name string) bool {
				return pc.Path == "Parameters" || strings.HasPrefix(pc.Path+".", "Parameters."+name+".")
			})
		}
	}
	return same
}

// readTopics reads the NotificationARNs of a nested stack. They are stored in its request, so they must not be secret.
func (n *nestedStack) readTopics(properties map[string]any, secrets []jsonvalue.Path, inherited []string) diag.Diagnostics {
	if slices.ContainsFunc(secrets, func(p jsonvalue.Path) bool { return p[0] == "NotificationARNs" }) {
		return diag.Diagnostics{{
			Severity: diag.Error, Code: "invalid_nested_stack", LogicalID: n.logicalID, Path: "Properties.NotificationARNs",
			Summary: "the topics of a nested stack can't be derived from a secret", Next: "Pass the value as one of its Parameters.",
		}}
	}
	var known bool
	n.topics, known = nested.Topics(properties, inherited)
	n.topicsPending = !known
	return nil
}

// readsTopics reports whether a template, or one that is nested in it, refers to its NotificationARNs.
func (planner Planner) readsTopics(ctx context.Context, key string, inner map[string]request.Nested) bool {
	// A template that can't be read is reported when its stack is planned.
	found, err := planner.Objects.Get(ctx, key)
	return err == nil && bytes.Contains(found.Body, []byte("AWS::NotificationARNs")) ||
		slices.ContainsFunc(slices.Sorted(maps.Keys(inner)), func(id string) bool { return planner.readsTopics(ctx, inner[id].TemplateKey, inner[id].Nested) })
}

// nestedRequest describes a nested stack as if it had been selected itself. Its ID is that of the outermost stack, which is what
// other stacks wait for.
func nestedRequest(s request.Stack, n nestedStack) request.Stack {
	child := s.Child(nested.RefOf(s.StackRef, n.logicalID), n.logicalID)
	child.Label = s.ID()
	child.Restore = s.Restore

	inner := s.Nested[n.logicalID]
	child.TemplateKey = inner.TemplateKey
	child.Defaults = inner.Defaults
	child.Nested = inner.Nested

	child.Parameters = n.parameters
	child.Tags = n.tags
	child.NotificationARNs = n.topics
	child.Passed = &request.Passed{Unknown: n.unknown, Same: n.same}
	return child
}

// planNested plans the nested stacks of a planned stack, recursively. No run executes these plans: each nested stack's run plans again.
func (planner Planner) planNested(ctx context.Context, req request.Request, s request.Stack, p *Stack, earlier *resolver.EarlierStacks) (diag.Diagnostics, error) {
	return planner.planBelow(ctx, req, s, p, earlier, new(int))
}

// planBelow implements planNested for one level. A few templates can describe thousands of nested stacks, whose plans are all held in
// memory, so kept adds up the sizes of their values. Planning stops at the first exceeded limit.
func (planner Planner) planBelow(ctx context.Context, req request.Request, s request.Stack, p *Stack, earlier *resolver.EarlierStacks, kept *int) (diag.Diagnostics, error) {
	var diags diag.Diagnostics
	for _, n := range p.nested {
		ctx = planner.prefetch(ctx, nestedRequest(s, n))
	}
	for _, n := range p.nested {
		child := nestedRequest(s, n)
		fetched := child.TemplateKey == "" && n.url != ""
		if fetched {
			if more, err := planner.fetchNested(ctx, req, s.Name, &child, n); err != nil || more.HasErrors() {
				return append(diags, more...), err
			}
		}
		cp, more, err := planner.planOneNested(ctx, req, child, n, earlier)
		if err != nil {
			return nil, fmt.Errorf("planning nested stack %s: %w", child.Name, err)
		}
		if !more.HasErrors() {
			if *kept += cp.size(); *kept > limits.NestedValues {
				more = append(more, budget.TooMuchNested(s.Name, n.logicalID))
			}
		}
		diags = append(diags, more...)
		if budget.Exceeded(more) != nil {
			return diags, nil
		}
		destroyed := cp != nil && situationOf(req).command == runlog.CommandDestroy // A destroy reports all that is in its way at once.
		if more.HasErrors() && !destroyed {
			continue
		}
		if cp.View.Nested == nil {
			cp.View.Nested = &plan.NestedView{}
		}
		cp.View.Nested.Parent, cp.View.Nested.LogicalID, cp.View.Nested.Gone = s.Name, n.logicalID, n.gone && cp.View.Command == string(runlog.CommandDeploy)
		p.Children = append(p.Children, cp)
		cp.nestIn(p)
		if n.gone {
			p.exemptNested(n.logicalID)
		} else if !cp.inputsChange() && !cp.hasWork() {
			// Only a run of the nested stack can record that its orphans were reported, so the warnings wait for one.
			diags = slices.DeleteFunc(diags, func(d diag.Diagnostic) bool { return d.Code == codes.OrphanRetained && d.Stack == child.Name })
		}
		if cp.View.Nested.Undecided == "" && !n.gone {
			at := situationOf(req)
			if more, err = planner.judgePlan(ctx, ofNested, at.below(at.command), req, s, cp); err != nil {
				return nil, err
			}
			diags = append(diags, more...)
		}
		cp.announce(child, earlier)
		more, err = planner.planBelow(ctx, req, child, cp, earlier, kept)
		if err != nil {
			return nil, err
		}
		// Templates in S3 may refer to each other in a cycle, so the first error in one of them also stops the planning.
		diags = append(diags, more...)
		if budget.Exceeded(more) != nil || fetched && more.HasErrors() {
			return diags, nil
		}
		p.Children, p.Reads = append(p.Children, cp.Children...), append(p.Reads, cp.Reads...)
	}
	return diags, nil
}

// fetchNested sets the template of a nested stack from its URL. In a lenient plan, a template that can't be fetched is only a warning.
func (planner Planner) fetchNested(ctx context.Context, req request.Request, parent string, child *request.Stack, n nestedStack) (diag.Diagnostics, error) {
	source, err := planner.Fetcher.Fetch(ctx, req, child.Name, n.url)
	child.TemplateKey = source.TemplateKey
	child.Defaults = source.Defaults
	diags, err := runstore.AsDiagnostics(err)
	for i := range diags {
		diags[i].Severity = situationOf(req).severity()
		diags[i].Stack = parent
		diags[i].LogicalID = n.logicalID
	}
	return diags, err
}

// size returns the total size of the properties and outputs in a plan.
func (p *Stack) size() (n int) {
	for _, properties := range p.desired {
		n += budget.Measure(properties).Total()
	}
	for _, value := range p.Outputs.Values {
		n += budget.Measure(value).Total()
	}
	return n
}

// checkOutputReads reports the outputs that a parent reads but can't get. Either the nested stack has no such output, or its value is
// redacted because a service returned a secret in it.
func (c *planning) checkOutputReads() diag.Diagnostics {
	parent := c.plan.parent
	id := c.plan.View.Nested.LogicalID
	outputs := c.plan.Outputs
	var diags diag.Diagnostics
	for _, attribute := range parent.file.Attributes[id] {
		name, isOutput := strings.CutPrefix(attribute, nested.OutputPrefix)
		_, relayed := c.plan.hidden[name]
		value, known := outputs.Values[name]
		text, _ := value.(string)
		d := diag.Diagnostic{Severity: diag.Error, Stack: parent.View.Stack, LogicalID: id}
		switch {
		case !isOutput, relayed:
			continue
		case strings.Contains(text, secret.Mask):
			d.Summary = "the output " + name + " of the nested stack reads a secret back from a resource, so its value is not kept"
			d.Next = "Refer to the NoEcho parameter itself in the output, or take a dynamic reference to a secret."
		case !known && !slices.Contains(outputs.Unknown, name) && !slices.Contains(outputs.Failed, name):
			d.Summary = "the nested stack has no output " + name
			d.Next = "Add it to the nested template, or correct the name."
		default:
			continue
		}
		diags = append(diags, d)
	}
	return diags
}

func (planner Planner) planOneNested(ctx context.Context, req request.Request, child request.Stack, n nestedStack, earlier *resolver.EarlierStacks) (*Stack, diag.Diagnostics, error) {
	switch {
	case n.gone && n.reverts != nil:
		return planner.planRevertedAndGone(ctx, req, child, n, earlier)
	case n.gone:
		return planner.planGone(ctx, req, child, n, nil)
	case n.reverts != nil:
		return planner.planReverted(ctx, req, child, n, earlier)
	}
	at := situationOf(req).below(runlog.CommandDeploy)
	why := n.undecided
	if child.TemplateKey == "" && !n.urlPending && !at.displayed {
		return nil, diag.Diagnostics{{
			Severity: diag.Error, Code: "invalid_nested_stack", Stack: strings.TrimSuffix(child.Name, "~"+n.logicalID), LogicalID: n.logicalID,
			Path:    "Properties.TemplateURL",
			Summary: "the template of the nested stack is not in the cloud assembly", Detail: "its TemplateURL is missing, or is derived from a secret",
			Next: "Give it the URL of a template in S3, or use NestedStack of the CDK.",
		}}, nil
	}
	if n.topicsPending && planner.readsTopics(ctx, child.TemplateKey, child.Nested) {
		why = "its NotificationARNs are known after the deploy of its parent"
	}
	if child.TemplateKey == "" {
		why = "its template is not in the cloud assembly"
		if n.urlPending {
			why = "its TemplateURL is known after the deploy of its parent"
		}
	}
	var exports stackExports
	var denied diag.Diagnostics
	if why == "" {
		cp, diags, err := planner.planStack(ctx, at, req, child, earlier)
		if cp != nil {
			why = cp.undecided
			exports = cp.stackExports
			denied = cp.denied
		}
		if why == "" || err != nil {
			for i := range diags {
				if strings.HasPrefix(diags[i].Path, "Parameters.") {
					diags[i].Next = "Correct the Parameters of " + n.logicalID + " in the stack around it."
				}
			}
			return cp, diags, err
		}
	}
	cp := &Stack{View: viewOf(child), stackExports: exports}
	cp.View.Nested = &plan.NestedView{Undecided: why}
	if denied != nil {
		cp.View.Undecided = why // It may have changes of its own, even if its parent passes the same values.
		return cp, denied, nil
	}
	if !at.displayed {
		return cp, nil, nil // its own run will compare it
	}
	return cp, diag.Diagnostics{{
		Severity: diag.Warning, Code: codes.NotCompared, Stack: child.Name, Summary: "the nested stack can't be compared", Detail: why,
	}}, nil
}

func viewOf(s request.Stack) plan.StackView {
	return plan.StackView{Stack: s.Name, Region: s.Region, Account: s.Account, Command: string(runlog.CommandDeploy)}
}

// planGone plans the deletion of a nested stack. All its resources are deleted, unless its DeletionPolicy in the parent retains it. after
// is the rollback that precedes the deletion, or nil.
func (planner Planner) planGone(ctx context.Context, req request.Request, child request.Stack, n nestedStack, after *plan.Replay) (*Stack, diag.Diagnostics, error) {
	whole := situationOf(req)
	c := &planning{Planner: planner, at: whole.below(runlog.CommandDestroy), req: req, stack: child}
	ws, warnings, err := planner.loadState(ctx, child.State(), c.at.displayed)
	if err != nil {
		return c.refuse(err)
	}
	if after != nil {
		assumeReverted(ws, *after)
	}
	cp := &Stack{View: viewOf(child), stackExports: storedExports(ws), lossEvidence: storedEvidence(ws)}
	cp.View.Command = string(whole.command)
	c.working = ws
	c.plan = cp
	c.notes = warnings
	if err := planner.findLeftovers(ctx, child, ws, cp); err != nil {
		return c.refuse(err)
	}
	c.pending = ws.Cleanup
	if !n.retained { // A retained stack gets no run, and stays as it is.
		if err := c.judge(ctx, afterLoading, ofState, beforeDestroy); err != nil {
			return c.refuse(err)
		}
	}
	c.diags = append(c.diags, cp.destroy(ws, whole.command == runlog.CommandDestroy && req.Options.DeleteRetained)...)
	_, cp.removed = moveCandidates(nil, child.Name, cp.View.Changes, ws.Persisted, nil)
	for i := range cp.View.Changes {
		change := &cp.View.Changes[i]
		change.Retain = change.Retain || n.retained
	}
	if err := c.retainKeys(ctx, cp.View.Changes); err != nil {
		return c.refuse(err)
	}
	if err := c.judge(ctx, ofRemovals, ofDeletes); err != nil {
		return c.refuse(err)
	}
	cp.nested = cp.goneNested()
	err = c.keepHeldSlots(ctx)
	from := &origins{tree: child.Constructs, record: ws.Persisted}
	c.diags = from.locate(c.diags)
	cp.nameRetained()
	c.exemptRemovals(ctx)
	c.markUnemptied()
	cp.noteLiftedLimits(child)
	return cp, slices.Concat(c.notes, c.diags).InStack(child.Name), err
}

// goneNested returns the nested stacks that are deleted together with the stack.
func (p *Stack) goneNested() []nestedStack {
	var out []nestedStack
	for _, c := range p.View.Changes {
		if resourcetype.IsStack(c.Type) && (c.Leftover == "" || workingstate.Entry(p.current, c.LogicalID) == nil) {
			out = append(out, nestedStack{logicalID: c.LogicalID, gone: true, retained: c.Retain})
		}
	}
	return out
}
