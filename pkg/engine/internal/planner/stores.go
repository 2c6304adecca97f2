package planner

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/construct"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/crossstack"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// This file finds the stores that a value names. A known value is compared with the names in the states, because the state does not say
// where a value came from. An unknown value is followed through the plans to its resource.

// store is a stateful resource from which an app reads its data.
type store struct {
	stack               addrs.StackRef
	logicalID, typeName string
	// label is "Stack/Resource". physicalID is empty if the deploy creates the store.
	label, physicalID string
	// entry is nil if the deploy creates the store.
	entry *state.Resource
	// name is its custom name, or else the last word of its physical ID. A new store without a custom name has its path.
	name string
	// custom is true if a person has chosen the name, which may then be an ordinary word.
	custom bool
	// restored is true if the deploy creates the store from a snapshot or another database.
	restored bool
	// uncertain is true if the deploy creates the store only if a replacement turns out to be necessary.
	uncertain bool
	// cluster is the cluster that keeps the data of a database instance, if it is known.
	cluster string
}

// sharesCluster reports whether two stores are instances of one database cluster, or such an instance and its cluster.
func (s store) sharesCluster(other store) bool {
	if s.stack.Account != other.stack.Account || s.stack.Region != other.stack.Region {
		return false
	}

	isIn := func(member, other store) bool {
		isCluster := resourcetype.IsClusterOf(member.typeName, other.typeName) && strings.EqualFold(other.name, member.cluster)
		return member.cluster != "" && (member.cluster == other.cluster || isCluster)
	}
	return isIn(s, other) || isIn(other, s)
}

// is reports whether two stores are one resource in AWS. A new store takes the place of one whose name it gets.
func (s store) is(other store) bool {
	samePlace := s.stack.Account == other.stack.Account && s.stack.Region == other.stack.Region
	switch {
	case !sameType(s, other) || (!samePlace && !resourcetype.HasGlobalID(s.typeName)):
		return false
	case s.entry != nil && other.entry != nil:
		return s.entry == other.entry || physical.Same(s.stack.Region, s.entry, other.entry)
	}
	return s.name == other.name || s.name == other.physicalID || s.physicalID == other.name
}

// stackStores describes the resources of one stack.
type stackStores struct {
	// byName has the stores by their IDs, names, ARNs and host names. others has the last words of the IDs of the other resources.
	byName physical.Index[store]
	others map[string]bool
	// nested are its nested stacks, and sources are the stacks that it reads from.
	nested, sources []addrs.StackRef
}

func existingStore(stack addrs.StackRef, id string, r *state.Resource) store {
	s := store{
		stack: stack, logicalID: id, typeName: r.ResourceType, physicalID: r.PhysicalID, entry: r, name: physical.LastWord(r.PhysicalID),
		label: stack.Name + "/" + construct.NewOrigin(r.ConstructPath(), "").Label(id), cluster: resourcetype.ClusterOf(r.ResourceType, r.ResolvedProperties()),
	}
	if names := givenNames(nil, r.ResourceType, r.Properties); len(names) > 0 && strings.HasSuffix(r.PhysicalID, names[0]) && len(names[0]) >= len(s.name) {
		s.name = names[0]
		s.custom = true
	}
	return s
}

// storesOf describes a state, which may be nil.
func storesOf(stack addrs.StackRef, rec *state.Record) *stackStores {
	found := &stackStores{byName: physical.Index[store]{}, others: map[string]bool{}}
	if rec == nil {
		return found
	}
	for _, id := range slices.Sorted(maps.Keys(rec.Resources)) {
		r := rec.Resources[id]
		// A setting or a custom resource often has the ID of the resource that it is about.
		borrowsID := len(resourcetype.Of(r.ResourceType).Slots) > 0 || resourcetype.IsCustom(r.ResourceType)
		switch {
		case resourcetype.IsStack(r.ResourceType):
			found.nested = append(found.nested, nested.RefOf(stack, id))
		case planrisk.IsStore(r.ResourceType):
			found.add(existingStore(stack, id, r))
		case !borrowsID:
			found.others[physical.LastWord(r.PhysicalID)] = true
			if address, _ := r.Attributes[resourcetype.Of(r.ResourceType).OnlyAddress].(string); address != "" {
				found.others[physical.LastWord(address)] = true
			}
		}
	}
	found.addSources(stack, crossstack.Reads{Imports: rec.Imports, Outputs: rec.OutputReads})
	return found
}

func (s *stackStores) add(one store) {
	names := slices.DeleteFunc(physical.Names(one.entry), func(name string) bool { return !strings.HasPrefix(name, "arn:") })
	names = append(names, one.physicalID, one.name)
	jsonvalue.Walk(one.entry.Attributes, nil, func(path []string, leaf any) {
		text, _ := leaf.(string)
		key := strings.Join(path, ".")
		isEndpoint := strings.Contains(key, "Endpoint") || strings.Contains(key, "Address") || strings.Contains(key, "DomainName")
		all := physical.Words(strings.TrimPrefix(text, "https://"))
		for _, token := range all {
			if strings.HasPrefix(token, one.name+".") || (isEndpoint && len(all) == 1 && strings.Contains(token, ".")) {
				names = append(names, token)
			}
		}
	})
	for _, name := range collections.SortUnique(names) {
		s.byName.Add(name, one)
	}
}

// addCustomNames adds the stores that a plan creates with a custom name. The values that name them are known before the deploy.
func (s *stackStores) addCustomNames(p *Stack) {
	for _, c := range p.View.Changes {
		creates := c.Action == diff.ActionCreate || c.Action == diff.ActionReplace
		if !creates || !planrisk.IsStore(c.Type) || len(givenNames(p.file.Facts.Types, c.Type, p.wanted[c.LogicalID])) == 0 {
			continue
		}
		created := p.plannedStore(c.LogicalID, c.Type)
		exists := func(m physical.Mention[store]) bool { return slices.ContainsFunc(m.Of, created.is) }
		if !slices.ContainsFunc(physical.Find(created.name, s.byName), exists) {
			s.byName.Add(created.name, created)
		}
	}
}

func (s *stackStores) addSources(reader addrs.StackRef, reads crossstack.Reads) {
	add := func(account, region, name string) {
		s.sources = append(s.sources, addrs.StackRef{Account: account, Region: region, Name: state.OutermostStack(name)})
	}
	for _, i := range reads.Imports {
		add(reader.Account, i.SourceRegion, i.SourceStack)
	}
	for _, o := range reads.Outputs {
		add(reader.Account, o.SourceRegion, o.SourceStack)
	}
	for _, v := range reads.Values {
		if o, _ := crossstack.ParseOutput(v.Name); o.Account != "" {
			add(o.Account, o.Region, o.Stack)
		}
	}
}

// storeSearch serves all stacks of a deployment, and reads each state at most once.
type storeSearch struct {
	states stackstate.Bucket
	plans  map[addrs.StackRef]*Stack
	graph  *references
	read   map[addrs.StackRef]*stackStores
	// deployed has the outermost stacks of the deployment by their account and region, and together has their stores in one index.
	deployed map[addrs.StackRef][]addrs.StackRef
	together map[addrs.StackRef]*stackStores
	// parameters has the SSM parameters that the deployment writes, by resolver.NameOf.
	parameters map[string]node
}

// plannedValue is one of the Refs of an unknown value in a planned stack.
type plannedValue struct {
	by   *Stack
	name string
}

func newStoreSearch(states stackstate.Bucket, g *references, others []request.Stack) *storeSearch {
	s := &storeSearch{
		states: states, plans: map[addrs.StackRef]*Stack{}, graph: g, read: map[addrs.StackRef]*stackStores{},
		deployed: map[addrs.StackRef][]addrs.StackRef{}, together: map[addrs.StackRef]*stackStores{}, parameters: map[string]node{},
	}
	add := func(stack addrs.StackRef) {
		s.deployed[environmentOf(stack)] = append(s.deployed[environmentOf(stack)], stack)
	}
	for _, other := range others {
		add(other.StackRef)
	}

	for _, p := range g.plans {
		s.plans[p.ref()] = p
		if p.parent == nil {
			add(p.ref())
		}
		for name, w := range p.writes {
			if !w.Gone {
				s.parameters[name] = p.node(resourceNode, w.LogicalID)
			}
		}
	}
	return s
}

func environmentOf(stack addrs.StackRef) addrs.StackRef {
	return addrs.StackRef{Account: stack.Account, Region: stack.Region}
}

// around returns the stores of all stacks of the deployment in the account and region of one. A literal or an SSM parameter can name them.
func (s *storeSearch) around(ctx context.Context, root addrs.StackRef) (*stackStores, error) {
	environment := environmentOf(root)
	if all := s.together[environment]; all != nil {
		return all, nil
	}

	all := storesOf(environment, nil)
	s.together[environment] = all
	return all, s.visit(ctx, s.deployed[environment], false, func(_ addrs.StackRef, found *stackStores) {
		maps.Copy(all.others, found.others)
		for word, names := range found.byName {
			all.byName[word] = append(all.byName[word], names...)
		}
	})
}

// visit visits some stacks and their nested stacks. With sources it also visits the stacks that they read from or have read from, directly
// or not.
func (s *storeSearch) visit(ctx context.Context, open []addrs.StackRef, sources bool, visit func(addrs.StackRef, *stackStores)) error {
	seen := map[addrs.StackRef]bool{}
	for len(open) > 0 {
		stack := open[0]
		open = open[1:]
		if seen[stack] {
			continue
		}
		seen[stack] = true

		found, err := s.of(ctx, stack)
		if err != nil {
			return err
		}
		visit(stack, found)
		open = slices.Concat(found.nested, open)
		if sources {
			open = append(open, found.sources...)
		}
	}
	return nil
}

func (s *storeSearch) of(ctx context.Context, stack addrs.StackRef) (*stackStores, error) {
	if found := s.read[stack]; found != nil {
		return found, nil
	}
	var found *stackStores
	if p := s.plans[stack]; p != nil && (p.current != nil || p.isNew) {
		found = storesOf(stack, p.current)
		found.addCustomNames(p)
		reads := p.file.Facts.Named()
		reads.Values = slices.Concat(p.imported, p.file.Facts.FromStacks().Values)
		found.addSources(stack, reads)
		for _, child := range p.Children {
			found.nested = append(found.nested, child.ref())
		}
	} else {
		files, err := s.states.Find(ctx, stack)
		var rec *state.Record
		if err == nil {
			rec, err = files.Look(ctx)
		}
		// Without the state, the other end of a switch still shows it.
		if _, transient := runstore.AsDiagnostics(err); transient != nil && !state.IsNotFound(err) {
			return nil, transient
		}
		found = storesOf(stack, rec)
	}
	s.read[stack] = found
	return found, nil
}

// visibleStores are the stores that the values of one family may name. Its own come first.
type visibleStores struct {
	*storeSearch
	stacks []*stackStores
	names  []physical.Index[store]
	// linked has the family and the stacks that it reads from.
	linked map[addrs.StackRef]bool
	// followed has the results of follow.
	followed map[plannedValue][]store
}

// visibleFrom describes the stacks that visit finds from one, and then the rest of its deployment.
func (s *storeSearch) visibleFrom(ctx context.Context, root addrs.StackRef, sources bool) (visibleStores, error) {
	visible := visibleStores{storeSearch: s, followed: map[plannedValue][]store{}, linked: map[addrs.StackRef]bool{}}
	add := func(stack addrs.StackRef, found *stackStores) {
		visible.linked[stack] = true
		visible.stacks = append(visible.stacks, found)
		visible.names = append(visible.names, found.byName)
	}
	if err := s.visit(ctx, []addrs.StackRef{root}, sources, add); err != nil {
		return visible, err
	}

	rest, err := s.around(ctx, root)
	add(root, rest)
	return visible, err
}

// isOther reports whether a token is the name of a resource that is not a store.
func (v visibleStores) isOther(token string) bool {
	return slices.ContainsFunc(v.stacks, func(stack *stackStores) bool { return stack.others[token] })
}

// named returns the stores that a value names. at is the path of the value within the reader's properties.
func (v visibleStores) named(by storeReader, value any, at ...string) (stores []store) {
	jsonvalue.Walk(value, slices.Clip(at), func(path []string, leaf any) {
		if !by.mayUseStore(path, leaf) {
			return
		}
		text, _ := leaf.(string)
		if unknown, ok := leaf.(intrinsic.Unknown); ok {
			text = unknown.Draft
			for _, ref := range unknown.Refs {
				stores = append(stores, v.follow(by.plan, ref)...)
			}
		}
		text = placeholder().ReplaceAllString(decodedText(text), " ")
		for _, m := range physical.Find(text, v.names...) {
			if one, found := by.meant(text, m); found {
				stores = append(stores, one)
			}
		}
	})
	return stores
}

// follow returns the stores behind one reference of an intrinsic.Unknown.
func (v visibleStores) follow(p *Stack, ref string) []store {
	key := plannedValue{p, ref}
	if _, begun := v.followed[key]; !begun {
		v.followed[key] = nil // This ends a cycle between stacks.
		stores := v.at(v.sourceOf(p, ref))
		slices.SortStableFunc(stores, func(a, b store) int { return strings.Compare(a.name, b.name) })
		v.followed[key] = slices.Compact(stores)
	}
	return v.followed[key]
}

// sourceOf is references.awaitedBy, except that it follows an SSM parameter to the resource that writes it.
func (v visibleStores) sourceOf(p *Stack, ref string) (_ node, attribute string) {
	name, bySSM := strings.CutPrefix(ref, ssmRefPrefix)
	if parameter, isParameter := strings.CutPrefix(ref, secrets.KeptPrefix); isParameter && p.input.Template != nil {
		if declared := p.input.Template.Parameters[parameter]; declared != nil {
			_, bySSM = declared.SSMType()
			name, _ = jsonvalue.ScalarText(declared.Default)
			name = cmp.Or(p.file.Facts.Given[parameter], name)
		}
	}

	if writer, found := v.parameters[resolver.NameOf(p.ref(), resourcetype.SSMParameter, name)]; found && bySSM {
		return writer, "Value"
	}
	return v.graph.awaitedBy(p, ref)
}

// at returns the stores that an output, a parameter or the attribute of a resource names.
func (v visibleStores) at(n node, attribute string) []store {
	if n.kind != resourceNode {
		return v.named(storeReader{plan: n.evaluatedIn()}, n.planned())
	}
	p := n.plan
	id := n.name
	declared := p.declared[id]
	switch {
	case declared == nil:
		return nil
	case planrisk.IsStore(declared.Type):
		return []store{p.plannedStore(id, declared.Type)}
	case resourcetype.Of(declared.Type).ValueInTemplate:
		return v.named(p.plannedReader(id), p.wanted[id][attribute])
	}
	// The Ref of a setting may be the ID of its resource, as that of a secret's attachment is.
	var stores []store
	for _, slot := range resourcetype.Of(declared.Type).Slots {
		if attribute == "" {
			stores = append(stores, v.named(p.plannedReader(id), p.wanted[id][slot.On])...)
		}
	}
	return stores
}

// plannedStore returns the store that a logical ID has after the deploy.
func (p *Stack) plannedStore(id, typeName string) store {
	var change diff.Change
	if at := slices.IndexFunc(p.View.Changes, func(c diff.Change) bool { return c.LogicalID == id && c.Leftover == "" }); at >= 0 {
		change = p.View.Changes[at]
	}
	if entry := workingstate.Entry(p.current, id); entry != nil && change.Action != diff.ActionReplace {
		return existingStore(p.ref(), id, entry)
	}
	created := store{stack: p.ref(), logicalID: id, typeName: typeName, label: p.View.Stack + "/" + change.Label(id), name: crossstack.Path(p.View.Stack, id)}
	created.uncertain = change.Speculative && change.Action == diff.ActionReplace && !diff.CertaintyOf(p.View.Changes).Replaces(change)
	created.restored = planrisk.RestoredFrom(change) != ""
	created.cluster = resourcetype.ClusterOf(typeName, p.wanted[id])
	if names := givenNames(p.file.Facts.Types, typeName, p.wanted[id]); len(names) > 0 {
		created.name = names[0]
		created.custom = true
	}
	return created
}
