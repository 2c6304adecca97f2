package runstore

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/construct"
	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// An event must fit into an item of DynamoDB: what overflows goes where callers can't read it.
const (
	outlineBytes = 200 << 10
	// mostNames bounds the lists of one operation.
	mostNames = 500
)

// Display is what plan.json keeps for people to look at. Nothing is decided by it.
type Display struct {
	// Origins are those of the resources that the run works on, by logical id.
	Origins map[string]construct.Origin `json:"origins,omitempty"`
	// Changes are the redacted changes of properties.
	Changes []diff.Change `json:"changes,omitempty"`
	PlanRun string        `json:"planRun,omitempty"`
}

// Outlined gives the event that announces a plan its outline. What does not fit follows in further events.
func (d Display) Outlined(first runlog.Event, p plan.Plan) []runlog.Event {
	first.Total = len(p.Operations)
	if first.Total > 0 {
		first.Outline = &runlog.Outline{PlanRun: d.PlanRun}
	}
	list, outline, size, changed := []runlog.Event{first}, first.Outline, 0, d.changed()
	for _, op := range p.Operations {
		after := slices.Concat(op.DependsOn, op.After)
		told := runlog.PlannedOp{
			ID: op.ID, LogicalID: op.LogicalID, Type: op.Type, Action: string(op.Action), Phase: string(op.Phase),
			Origin: d.Origins[op.LogicalID], After: after[:min(len(after), mostNames)], Properties: changed[op.ID],
		}
		encoded, _ := json.Marshal(told) // it is made of texts
		if size += len(encoded); size > outlineBytes {
			outline, size = &runlog.Outline{}, len(encoded)
			more := first
			more.Type, more.Total, more.Outline = runlog.PlannedMore, 0, outline
			more.ID = fmt.Sprintf("%s%03d", strings.TrimSuffix(first.ID, "000"), len(list))
			list = append(list, more)
		}
		outline.Operations = append(outline.Operations, told)
	}
	return list
}

// changed has the names of the properties that change, by logical id. Keys further down may be users' data.
func (d Display) changed() map[string][]string {
	out := map[string][]string{}
	for _, c := range d.Changes {
		var names []string
		for _, p := range c.Changes {
			name, _, _ := strings.Cut(p.Path, ".")
			names = append(names, construct.Tail(name, 100))
		}
		names = slices.Compact(names)
		out[c.LogicalID] = names[:min(len(names), mostNames)]
	}
	return out
}
