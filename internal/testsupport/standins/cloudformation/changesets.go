package cloudformation

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"reflect"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/testsupport/scripted"
	"github.com/slipway-cdk/slipway/pkg/aws/cfn"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// Template has the parts of a template that the stand-in reads.
type Template struct {
	Resources map[string]struct {
		Type, DeletionPolicy, UpdateReplacePolicy string
		Properties                                map[string]any
	}
	Outputs map[string]struct{ Value map[string]any }
}

// Parse decodes a template, which may be nil. It panics on invalid JSON.
func Parse(body []byte) (t Template) {
	if body == nil {
		return t
	}
	if err := json.Unmarshal(body, &t); err != nil {
		panic(err)
	}
	return t
}

// maxImports is CloudFormation's limit for ResourcesToImport.
const maxImports = 200

type changeSet struct {
	cfn.Proposal
	change cfn.Change
	stack  *Stack
}

// ChangeSets returns the number of change sets that were created.
func (f *StandIn) ChangeSets() int { return len(f.changeSets) }

// Add adds a deployed stack. The ids map gives the physical IDs of resources that already exist. All other resources in the template are
// created.
func (f *StandIn) Add(name string, body []byte, ids map[string]string) *Stack {
	s := f.newStack(name)
	maps.Copy(s.IDs, ids)
	f.apply(s, body)
	return s
}

func (f *StandIn) newStack(name string) *Stack {
	s := &Stack{
		Stack: cfn.Stack{ID: fmt.Sprintf("stack/%s/%d", name, len(f.Stacks)), Name: name, Status: "REVIEW_IN_PROGRESS"},
		IDs:   map[string]string{},
	}
	f.Stacks = append(f.Stacks, s)
	return s
}

// Propose implements cfn.Service.
func (f *StandIn) Propose(_ context.Context, name string, c cfn.Change) (string, error) {
	s := f.Find(c.Stack)
	if c.New == (s != nil && s.Steady()) {
		return "", diag.Diagnostics{{Severity: diag.Error, Summary: "the stack can't take this change set"}}
	}
	err := f.write("CreateChangeSet", c.Stack, func() {
		if s == nil {
			s = f.newStack(c.Stack)
		}
		if f.changeSets[s.ID+name] == nil {
			f.changeSets[s.ID+name] = &changeSet{Proposal: f.proposal(s, c), change: c, stack: s}
		}
	})
	if err != nil {
		return "", err
	}
	return s.ID + name, nil
}

func (f *StandIn) proposal(s *Stack, c cfn.Change) cfn.Proposal {
	if len(c.Imports) > maxImports {
		return cfn.Proposal{Status: "FAILED", Reason: "too many resources to import"}
	}
	if edited := s.edited(c.Template); len(c.Imports) > 0 && len(edited) > 0 {
		return cfn.Proposal{Status: "FAILED", Reason: "an import can't modify " + edited[0]}
	}
	for _, r := range c.Imports {
		id := physicalID(r)
		_, exists := f.cloud.Live[id]
		if !exists && f.Find(id) == nil || f.ownerOf(id) != "" {
			return cfn.Proposal{Status: "FAILED", Reason: id + " does not exist, or is in a stack already"}
		}
	}
	p := cfn.Proposal{Status: "CREATE_COMPLETE", Execution: "AVAILABLE"}
	if f.Replaces == "True" {
		p.Lost = s.edited(c.Template)
	}
	return p
}

func physicalID(r cfn.Import) string {
	return strings.Join(slices.Sorted(maps.Values(r.Identifier)), "|")
}

// edited returns the logical IDs of the resources that have different properties in the given template.
func (s *Stack) edited(body []byte) (ids []string) {
	next := Parse(body).Resources
	for id, r := range Parse(s.Body).Resources {
		if !reflect.DeepEqual(r.Properties, next[id].Properties) {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

// Proposal implements cfn.Service.
func (f *StandIn) Proposal(_ context.Context, id string) (cfn.Proposal, error) {
	return f.changeSets[id].Proposal, nil
}

// Execute implements cfn.Service.
func (f *StandIn) Execute(_ context.Context, id string) error {
	return f.write("ExecuteChangeSet", id, func() { f.execute(f.changeSets[id]) })
}

func (f *StandIn) execute(c *changeSet) {
	s := c.stack
	var replaced []string
	if f.Replaces != "" {
		replaced = s.edited(c.change.Template)
	}
	s.failure = ""
	if !c.change.PoliciesOnly {
		s.failure = f.Refuses
		f.Refuses = ""
	}
	if len(replaced) > 0 && s.Policy != "" {
		s.failure = "Action denied by stack policy: Statement [#2] does not allow [Update:Replace] for resource [*]"
	}
	if s.failure != "" {
		c.Execution = "EXECUTE_FAILED"
		s.Status = "UPDATE_ROLLBACK_COMPLETE"
		if c.change.New {
			s.Status = "ROLLBACK_COMPLETE"
		}
		return
	}
	for _, id := range replaced {
		delete(s.IDs, id)
	}
	for _, r := range c.change.Imports {
		s.IDs[r.LogicalID] = physicalID(r)
	}
	if c.change.Releases {
		f.removeResources(s)
		clear(s.IDs)
	}
	c.Execution = "EXECUTE_COMPLETE"
	s.Parameters = c.change.Parameters
	if len(c.change.Tags) > 0 {
		s.Tags = c.change.Tags
	}
	f.apply(s, c.change.Template)
}

// apply deploys a template to a stack. It creates the resources that have no physical ID, and updates the resources whose properties have
// changed.
func (f *StandIn) apply(s *Stack, body []byte) {
	t := Parse(body)
	changed := s.edited(body)
	for id, r := range t.Resources {
		if r.Type == resourcetype.Stack {
			inner := f.Find(s.IDs[id])
			inner.Parent = s.ID
			if next := f.published[path.Base(fmt.Sprint(r.Properties["TemplateURL"]))]; next != nil {
				f.apply(inner, next)
			}
			continue
		}
		if s.IDs[id] == "" {
			s.IDs[id] = fmt.Sprintf("cfn-%s-%d", id, len(f.changeSets))
			changed = append(changed, id)
		}
		if slices.Contains(changed, id) {
			f.cloud.Live[s.IDs[id]] = scripted.Resource{Type: r.Type, LogicalID: id, Properties: r.Properties}
		}
	}
	s.Status = "UPDATE_COMPLETE"
	s.Body = body
	s.Outputs = map[string]string{}
	for name, output := range t.Outputs {
		s.Outputs[name] = s.IDs[fmt.Sprint(output.Value["Ref"])]
		if read, ok := output.Value["Fn::GetAtt"].([]any); ok {
			s.Outputs[name] = fmt.Sprint(read[1], "-of-", s.IDs[fmt.Sprint(read[0])])
		}
	}
}
