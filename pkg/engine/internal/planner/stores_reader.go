package planner

import (
	"slices"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// storeReader is the resource that has a value, before or after the deploy. Its dependencies say which store a name in the value means.
// For the value of an output or a parameter, only plan is set.
type storeReader struct {
	plan      *Stack
	logicalID string
	typeName  string
	// uses returns the logical IDs that the resource refers to. literals returns the texts that its template has as they are.
	uses, literals func() map[string]bool
}

// deployedReader describes a resource as the state has it.
func (p *Stack) deployedReader(id string) storeReader {
	r := p.plannedReader(id)
	entry := workingstate.Entry(p.current, id)
	if entry != nil {
		r.typeName = entry.ResourceType
	}
	r.uses = sync.OnceValue(func() map[string]bool {
		if entry != nil {
			return collections.Set(entry.Dependencies)
		}
		return nil
	})
	return r
}

// plannedReader describes a resource as the template declares it.
func (p *Stack) plannedReader(id string) storeReader {
	var properties map[string]any
	var typeName string
	if declared := p.declared[id]; declared != nil {
		properties = declared.Properties
		typeName = declared.Type
	}
	return storeReader{
		plan: p, logicalID: id, typeName: typeName,
		uses: sync.OnceValue(func() map[string]bool {
			used := map[string]bool{}
			template.WalkReferences(properties, "", func(ref template.Reference) { used[ref.Target] = true })
			return used
		}),
		literals: sync.OnceValue(func() map[string]bool { return collections.Set(jsonvalue.Texts(decoded(properties))) }),
	}
}

func (r storeReader) is(s store) bool { return s.stack == r.plan.ref() && s.logicalID == r.logicalID }

func (r storeReader) dependsOn(s store) bool {
	return r.logicalID != "" && s.stack == r.plan.ref() && r.uses()[s.logicalID]
}

// meant returns the store that a name in one of the reader's texts means. It returns false if the text has the name by chance.
func (r storeReader) meant(text string, m physical.Mention[store]) (store, bool) {
	here := r.plan.ref()
	stores := m.Of
	// Each piece of evidence narrows the choice, the strongest first. Ref returns the ID, so that is likelier than another name.
	for _, fits := range []func(store) bool{
		r.is,
		r.dependsOn,
		func(s store) bool { return s.stack.Account == here.Account && s.stack.Region == here.Region },
		func(s store) bool { return s.physicalID == m.Name },
	} {
		if len(stores) > 1 && slices.ContainsFunc(stores, fits) {
			stores = slices.DeleteFunc(slices.Clone(stores), func(s store) bool { return !fits(s) })
		}
	}
	s := stores[0]
	if r.logicalID == "" || !s.custom || m.Name != s.name || !m.InSentence(text) {
		return s, true
	}
	// The state records no dependency on a resource of another stack.
	return s, !r.literals()[text] && (s.stack != here || r.dependsOn(s))
}
