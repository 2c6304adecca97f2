package template

import (
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// Deployed has the fields of a resource's state that DeleteEdges needs.
type Deployed struct {
	Type         string
	PhysicalID   string
	Properties   map[string]any
	Attributes   map[string]any
	Dependencies []string
}

// DeleteEdge says that the resource in the field First must be deleted before the one in the field Then. Both fields are logical IDs.
type DeleteEdge struct{ First, Then string }

// DeleteEdges returns pairs of resources that AWS requires to be deleted in a certain order, beyond the dependencies in the stack's state.
// For example, a VPC is deleted after its contents, and an internet gateway is deleted after the NAT gateways of its VPC. A security group
// is deleted after the Lambda functions that use it, and an alarm is deleted after the composite alarms that refer to it.
//
// It orders two resources only if they are related. (cdkd, another CDK deploy tool, also orders unrelated ones.) Two resources are related
// if one depends on the other, or has the other's physical ID in a property. For gateways it is enough that both belong to the same VPC.
// The result is sorted. It is computed from the state alone, so no template is needed.
func DeleteEdges(records map[string]Deployed) []DeleteEdge {
	d := &deletion{deployed: records, byType: map[string][]string{}}
	d.index()
	var out []DeleteEdge
	for _, then := range slices.Sorted(maps.Keys(records)) {
		for _, typ := range resourcetype.Of(records[then].Type).DeletedAfter {
			for _, first := range d.byType[typ] {
				if first != then && d.related(first, then) {
					out = append(out, DeleteEdge{First: first, Then: then})
				}
			}
		}
	}
	return append(out, d.compositeAlarms()...)
}

type deletion struct {
	deployed map[string]Deployed
	byType   map[string][]string
	// These are the sorted logical IDs of the VPCs and of the two kinds of alarms.
	vpcs, metricAlarms, composites []string
	// refers[a][b] is true if a refers to b.
	refers map[string]map[string]bool
	// networks maps each resource to the logical IDs of the VPCs that it belongs to.
	networks map[string]map[string]bool
}

func (d *deletion) index() {
	byID := map[string][]string{}
	for _, id := range slices.Sorted(maps.Keys(d.deployed)) {
		r := d.deployed[id]
		d.byType[r.Type] = append(d.byType[r.Type], id)
		switch facts := resourcetype.Of(r.Type); {
		case facts.Network.IsVPC:
			d.vpcs = append(d.vpcs, id)
		case facts.CombinesAlarms:
			d.composites = append(d.composites, id)
		case facts.IsAlarm:
			d.metricAlarms = append(d.metricAlarms, id)
		}
		for _, name := range physicalNames(r) {
			byID[name] = append(byID[name], id)
		}
	}
	d.refers = map[string]map[string]bool{}
	for id, r := range d.deployed {
		to := map[string]bool{}
		for _, dep := range r.Dependencies {
			if _, ok := d.deployed[dep]; ok {
				to[dep] = true
			}
		}
		for _, s := range jsonvalue.Texts(r.Properties) {
			for _, target := range byID[s] {
				if target != id {
					to[target] = true
				}
			}
		}
		d.refers[id] = to
	}
	d.networks = map[string]map[string]bool{}
	for _, vpc := range d.vpcs {
		d.assignToVPC(vpc)
	}
}

// assignToVPC records which resources belong to a VPC: those that refer to it directly or indirectly, and its attached gateways.
func (d *deletion) assignToVPC(vpc string) {
	referrers := map[string][]string{}
	for from, to := range d.refers {
		for target := range to {
			referrers[target] = append(referrers[target], from)
		}
	}
	seen := map[string]bool{vpc: true}
	stack := []string{vpc}
	push := func(id string) {
		if !seen[id] {
			seen[id] = true
			stack = append(stack, id)
		}
	}
	for len(stack) > 0 {
		id := stack[len(stack)-1]
		stack = stack[:len(stack)-1]
		if d.networks[id] == nil {
			d.networks[id] = map[string]bool{}
		}
		d.networks[id][vpc] = true
		for _, from := range referrers[id] {
			push(from)
		}
		if resourcetype.Of(d.deployed[id].Type).Network.AttachesGateway {
			for to := range d.refers[id] {
				if resourcetype.IsGateway(d.deployed[to].Type) {
					push(to)
				}
			}
		}
	}
}

func (d *deletion) related(first, then string) bool {
	if d.refers[first][then] || d.refers[then][first] {
		return true
	}
	// A resource such as an internet gateway serves a whole VPC, so the resources that rely on it don't refer to it. Treat the two
	// resources as related if they belong to the same VPC.
	if resourcetype.Of(d.deployed[then].Type).Network.ServesWholeVPC {
		for vpc := range d.networks[first] {
			if then == vpc || d.networks[then][vpc] {
				return true
			}
		}
	}
	return false
}

// compositeAlarms returns edges that delete each composite alarm before the alarms in its rule. A rule can refer to an alarm by name or by
// ARN (https://docs.aws.amazon.com/AmazonCloudWatch/latest/monitoring/Create_Composite_Alarm.html).
func (d *deletion) compositeAlarms() []DeleteEdge {
	names := map[string]string{}
	for _, id := range slices.Concat(d.metricAlarms, d.composites) {
		for _, name := range physicalNames(d.deployed[id]) {
			names[alarmName(name)] = id
		}
	}
	var out []DeleteEdge
	for _, composite := range d.composites {
		rule, _ := d.deployed[composite].Properties["AlarmRule"].(string)
		seen := map[string]bool{composite: true}
		for _, name := range alarmsInRule(rule) {
			if then, ok := names[alarmName(name)]; ok && !seen[then] {
				seen[then] = true
				out = append(out, DeleteEdge{First: composite, Then: then})
			}
		}
	}
	return out
}

// alarmsInRule reads the arguments of ALARM(…), OK(…) and INSUFFICIENT_DATA(…).
func alarmsInRule(rule string) []string {
	var out []string
	for {
		open := strings.IndexByte(rule, '(')
		if open < 0 {
			return out
		}
		word := strings.TrimSpace(rule[:open])
		rule = rule[open+1:]
		isState := false
		for _, f := range []string{"ALARM", "OK", "INSUFFICIENT_DATA"} {
			isState = isState || strings.HasSuffix(word, f)
		}
		if !isState {
			continue
		}
		arg := strings.TrimSpace(rule)
		if len(arg) > 0 && (arg[0] == '"' || arg[0] == '\'') {
			if end := strings.IndexByte(arg[1:], arg[0]); end >= 0 {
				out = append(out, arg[1:1+end])
				rule = arg[end+2:]
				continue
			}
		}
		if end := strings.IndexByte(arg, ')'); end >= 0 {
			out = append(out, strings.TrimSpace(arg[:end]))
			rule = arg[end:]
		}
	}
}

func alarmName(s string) string {
	if _, name, ok := strings.Cut(s, ":alarm:"); ok && strings.HasPrefix(s, "arn:") {
		return name
	}
	return s
}

// physicalNames returns the strings by which other resources may refer to r: its physical ID, and its ID and ARN attributes. It does not
// split a composite ID such as "rtb-1|10.0.0.0/16", because the parts identify other resources.
func physicalNames(r Deployed) []string {
	seen := map[string]bool{}
	var out []string
	add := func(s string) {
		if s != "" && !seen[s] {
			seen[s] = true
			out = append(out, s)
		}
	}
	add(r.PhysicalID)
	for _, key := range []string{"Arn", "Id", "GroupId"} { // the attribute names that Cloud Control uses for ARNs and IDs
		if s, ok := r.Attributes[key].(string); ok {
			add(s)
		}
	}
	return out
}
