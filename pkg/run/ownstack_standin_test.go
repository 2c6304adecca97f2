package run_test

import (
	"context"
	"encoding/json"
	"fmt"
	"reflect"

	"github.com/slipway-cdk/slipway/internal/aws/cfn"
	"github.com/slipway-cdk/slipway/internal/feature/accounts/lastresort"
	"github.com/slipway-cdk/slipway/pkg/diag"
)

// ownStacks is a stand-in for stacks of one resource, which it keeps in a test's cloud. It can't import.
type ownStacks struct {
	cfn.Service
	cloud      *cloud
	stacks     []*standInStack
	changeSets map[string]*standInChangeSet
	// refuses is the reason for which the next execution or deletion fails.
	refuses string
	// replaces makes every change of properties a replacement: "True" in the change set, or "Conditional" only during its execution.
	replaces string
}

type standInStack struct {
	cfn.Stack
	body               []byte
	physicalID, reason string
	guarded            bool
}

type standInChangeSet struct {
	cfn.Proposal
	change cfn.Change
	stack  *standInStack
}

type standInTemplate struct {
	Resources struct {
		Resource struct {
			Type, DeletionPolicy, UpdateReplacePolicy string
			Properties                                object
		}
	}
	Outputs map[string]struct{ Value object }
}

func parseStandIn(body []byte) (t standInTemplate) {
	if err := json.Unmarshal(body, &t); err != nil {
		panic(err)
	}
	return t
}

// withCloudFormation gives a world the real provider of the last resort, and no other provider for App Mesh.
func withCloudFormation(w *world) *ownStacks {
	f := &ownStacks{cloud: w.cloud, changeSets: map[string]*standInChangeSet{}}
	w.cloud.lastResort = lastresort.Provider{Connect: func(string, string, bool) lastresort.Service { return f }}
	return f
}

func (f *ownStacks) find(name string) *standInStack {
	for _, s := range f.stacks {
		if s.ID == name || s.Name == name && s.Status != "DELETE_COMPLETE" {
			return s
		}
	}
	return nil
}

func (f *ownStacks) existing() (stacks []*standInStack) {
	for _, s := range f.stacks {
		if s.Status != "DELETE_COMPLETE" {
			stacks = append(stacks, s)
		}
	}
	return stacks
}

func (f *ownStacks) Stack(_ context.Context, name string) (*cfn.Stack, error) {
	s := f.find(name)
	if s == nil || s.Status == "DELETE_COMPLETE" {
		return nil, nil
	}
	return new(s.Stack), nil
}

func (f *ownStacks) Template(_ context.Context, name string) ([]byte, error) {
	return f.find(name).body, nil
}

func (f *ownStacks) Failure(_ context.Context, name string) (string, string, error) {
	return "Resource", f.find(name).reason, nil
}

func (f *ownStacks) ForbidReplacement(_ context.Context, name string) error {
	f.find(name).guarded = true
	return nil
}

func (f *ownStacks) Propose(_ context.Context, name string, c cfn.Change) (string, error) {
	s := f.find(c.Stack)
	if s == nil && c.New {
		s = &standInStack{Stack: cfn.Stack{ID: fmt.Sprintf("stack/%s/%d", c.Stack, len(f.stacks)), Name: c.Stack, Status: "REVIEW_IN_PROGRESS"}}
		f.stacks = append(f.stacks, s)
	}
	if s == nil || c.New == s.Steady() {
		return "", diag.Diagnostics{{Severity: diag.Error, Summary: "the stack can't take this change set"}}
	}
	id := s.ID + name
	if f.changeSets[id] == nil {
		f.changeSets[id] = &standInChangeSet{Proposal: cfn.Proposal{Status: "CREATE_COMPLETE", Execution: "AVAILABLE"}, change: c, stack: s}
	}
	if f.replaces == "True" && f.changeSets[id].edits() {
		f.changeSets[id].Lost = []string{"Resource"}
	}
	return id, nil
}

func (c *standInChangeSet) edits() bool {
	properties := func(body []byte) object { return parseStandIn(body).Resources.Resource.Properties }
	return !c.change.New && !reflect.DeepEqual(properties(c.stack.body), properties(c.change.Template))
}

func (f *ownStacks) Proposal(_ context.Context, id string) (cfn.Proposal, error) {
	return f.changeSets[id].Proposal, nil
}

func (f *ownStacks) Execute(_ context.Context, id string) error {
	c := f.changeSets[id]
	s := c.stack
	replaces := f.replaces != "" && c.edits()
	s.reason = ""
	if !c.change.PoliciesOnly {
		s.reason, f.refuses = f.refuses, ""
	}
	if replaces && s.guarded {
		s.reason = "Action denied by stack policy: Statement [#2] does not allow [Update:Replace] for resource [*]"
	}
	if s.reason != "" {
		c.Execution, s.Status = "EXECUTE_FAILED", "UPDATE_ROLLBACK_COMPLETE"
		if c.change.New {
			s.Status = "ROLLBACK_COMPLETE"
		}
		return nil
	}
	if c.change.New || replaces {
		s.physicalID = fmt.Sprintf("mesh-%d", len(f.changeSets))
	}
	t := parseStandIn(c.change.Template)
	c.Execution, s.Status = "EXECUTE_COMPLETE", "UPDATE_COMPLETE"
	s.body, s.Parameters = c.change.Template, c.change.Parameters
	s.Outputs = map[string]string{}
	for name, output := range t.Outputs {
		s.Outputs[name] = s.physicalID
		if read, ok := output.Value["Fn::GetAtt"].([]any); ok {
			s.Outputs[name] = fmt.Sprint(read[1], "-of-", s.physicalID)
		}
	}
	f.cloud.live[s.physicalID] = thing{Type: t.Resources.Resource.Type, LogicalID: "Mesh", Properties: t.Resources.Resource.Properties}
	return nil
}

func (f *ownStacks) Delete(_ context.Context, name string) error {
	s := f.find(name)
	if f.refuses != "" {
		s.Status = "DELETE_FAILED"
		s.reason, f.refuses = f.refuses, ""
		return nil
	}
	s.Status = "DELETE_COMPLETE"
	if s.body != nil && parseStandIn(s.body).Resources.Resource.DeletionPolicy == "Delete" {
		delete(f.cloud.live, s.physicalID)
	}
	return nil
}
