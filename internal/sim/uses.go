package sim

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// This file connects a workload to its configuration. The simulated cloud knows what running tasks use from the text that they were started
// with, so it also knows the uses that no dependency in the state shows.

// use says how a workload gets its configuration. Each is also a scenario.
type use string

const (
	byReference use = "a service refers to its configuration"
	// The parameter is updated in place, and so loses its dependency on the old configuration before the tasks stop using that.
	throughParameter use = "a service gets its configuration through a parameter"
	fromParent       use = "a service gets its configuration from its parent stack"
	fromNestedStack  use = "a service gets its configuration from a nested stack"
	byImport         use = "a service imports its configuration"
	byText           use = "a service names its configuration in a plain text"
	// The tasks that run belong to a service that has left the template.
	afterNewID use = "a service gets a new logical ID"
)

const (
	configID   = "Config"
	workloadID = "Workload"
	// digits are all that a new logical ID adds to these.
	digits = "0123456789"
	// unnamedConfigType gets its physical ID from the cloud. That of namedConfigType is its name, so a text can spell it.
	unnamedConfigType = "AWS::EC2::DHCPOptions"
	namedConfigType   = "AWS::SNS::Topic"
	parameterType     = "AWS::SSM::Parameter"
)

// link has a workload and its configuration. The configuration must be the first resource of its stack if the workload is in another.
type link struct {
	use              use
	config, workload *resource
	// setting is the parameter between the two, if the use is throughParameter.
	setting *resource
	// holder is the stack of the configuration.
	holder *stack
}

func newLink(u use, holder *stack, workload *resource) link {
	l := link{use: u, config: &resource{id: configID, typ: unnamedConfigType}, workload: workload, holder: holder}
	switch u {
	case throughParameter:
		l.setting = &resource{id: "Setting", typ: parameterType}
	case byText:
		l.config.typ = namedConfigType
		l.config.replacements = 1 // Only a replacement has a custom name.
	}
	return l
}

// connect lets the workload use the current version of the configuration. refs are the workload's other references.
func (l link) connect(refs ...string) {
	l.workload.refs = refs
	switch l.use {
	case throughParameter:
		l.setting.refs = []string{l.config.id}
		l.workload.values = []any{object{"Fn::GetAtt": []any{l.setting.id, "Value"}}}
	case fromParent:
		l.workload.usesParameter = true
	case fromNestedStack:
		l.workload.values = []any{object{"Fn::GetAtt": []any{"Kid", "Outputs.Out"}}}
	case byImport:
		l.workload.imports = []string{l.holder.name + "-out"}
	case byText:
		l.workload.values = []any{l.holder.customName(l.config)}
	default:
		l.workload.refs = append(refs, l.config.id)
	}
}

// isSameWorkload reports whether two resources are versions of one workload. Their logical IDs may differ.
func isSameWorkload(a, b *liveResource) bool {
	return strings.TrimRight(a.owner, digits) == strings.TrimRight(b.owner, digits)
}

// hasNewID reports whether a workload has been created again under another logical ID. It stays in the state until its delete, which a
// successful deploy may defer or postpone.
func (in *incident) hasNewID(old *liveResource) bool {
	for _, t := range in.clouds[home].live {
		if t.owner != old.owner && isSameWorkload(t, old) && t.createdAt.After(old.createdAt) && !t.remnant {
			return true
		}
	}
	return false
}

// leavesWithItsUse reports whether a run may delete a service, and so may delete what it uses at the same time. Only a dependency orders two
// deletes, so that is accepted if no dependency shows the use.
func (in *incident) leavesWithItsUse(runID string, user *liveResource) bool {
	if !in.hasHiddenUse(user) {
		return false
	}

	root := in.requestOf(runID).Root
	for _, t := range in.clouds[home].live {
		isSuccessor := t != user && isSameWorkload(t, user) && t.createdAt.After(user.createdAt)
		if isSuccessor && t.health.writtenBy == root && t.health.ready(in.s.time()) {
			return true // The stored state may still have the replaced service.
		}
	}
	return in.requestOf(root).Command == runlog.CommandDestroy || !user.health.established
}

// hasHiddenUse reports whether a workload may use a configuration on which it does not depend. A story deletes its service only at the end,
// when each reference is current.
func (in *incident) hasHiddenUse(user *liveResource) bool {
	if in.story != nil {
		return in.story.use == byText
	}

	return slices.ContainsFunc(in.tiers, func(t *tier) bool {
		refers := t.use == byReference || t.use == afterNewID
		return !refers && strings.HasPrefix(user.owner, t.stack.name+"/"+workloadID)
	})
}
