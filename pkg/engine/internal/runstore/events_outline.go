package runstore

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/construct"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// An event must fit into a DynamoDB item, because a larger one overflows to a place that callers can't read.
const (
	outlineBytes = 200 << 10
	// maxNames limits the length of each list of one operation.
	maxNames = 500
)

// Display is the part of plan.json that is only shown to people. No decision depends on it.
type Display struct {
	// Origins are the origins of the run's resources, by logical ID.
	Origins map[string]construct.Origin `json:"origins,omitempty"`
	// Changes are the redacted changes of properties.
	Changes []diff.Change `json:"changes,omitempty"`
	// Outputs are the redacted changes of outputs and exports.
	Outputs []diff.OutputChange `json:"outputs,omitempty"`
	PlanRun string              `json:"planRun,omitempty"`
}

// Label returns the name under which the plan shows a resource.
func (d Display) Label(logicalID string) string { return d.Origins[logicalID].Label(logicalID) }

// OutlineEvents adds a plan's outline to the event that announces the plan. Operations that don't fit go into further events.
func (d Display) OutlineEvents(first runlog.Event, p plan.Plan) []runlog.Event {
	first.Total = len(p.Operations)
	if first.Total+len(d.Outputs) > 0 {
		first.Outline = &runlog.Outline{PlanRun: d.PlanRun, Operations: []runlog.PlannedOp{}}
	}
	size := 0
	if first.Type == runlog.Planned {
		for _, o := range d.Outputs[:min(len(d.Outputs), maxNames)] {
			first.Outline.Outputs = append(first.Outline.Outputs, o.Name)
			size += len(o.Name)
		}
	}

	list := []runlog.Event{first}
	outline := first.Outline
	changed := d.changed()
	for _, op := range p.Operations {
		after := slices.Concat(op.DependsOn, op.After)
		planned := runlog.PlannedOp{
			ID: op.ID, LogicalID: op.LogicalID, Type: op.Type, Action: op.Action, Phase: op.Phase,
			Origin: d.Origins[op.LogicalID], After: after[:min(len(after), maxNames)], Properties: changed[op.ID],
		}
		encoded, _ := json.Marshal(planned) // a struct of strings always encodes
		if size += len(encoded); size > outlineBytes {
			outline = &runlog.Outline{}
			size = len(encoded)
			more := first
			more.Type = runlog.PlannedMore
			more.Total = 0
			more.Outline = outline
			more.ID = fmt.Sprintf("%s%03d", strings.TrimSuffix(first.ID, "000"), len(list))
			list = append(list, more)
		}
		outline.Operations = append(outline.Operations, planned)
	}
	return list
}

// changed returns the names of the top-level properties that change, by logical ID. Nested keys may be user data.
func (d Display) changed() map[string][]string {
	out := map[string][]string{}
	for _, c := range d.Changes {
		var names []string
		for _, p := range c.Changes {
			name, _, _ := strings.Cut(p.Path, ".")
			names = append(names, construct.Tail(name, 100))
		}
		names = slices.Compact(names)
		out[c.LogicalID] = names[:min(len(names), maxNames)]
	}
	return out
}
