package functionlogs

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Source is a deployed resource, or a container of a task definition. Most resources have no logs.
type Source struct {
	addrs.Resource
	logs       []resourcetype.Log
	physicalID string
	// logsOf is the physical ID of another resource that has this resource's logs.
	logsOf string
}

// Sources lists the resources of a stack and its nested stacks. states has the state of each of them that is deployed. path is the
// construct path of the outermost stack, or "" if that is not known.
func Sources(states map[addrs.StackRef]*state.Record, stack addrs.StackRef, path string) (sources []Source) {
	rec := states[stack]
	if rec == nil {
		return nil
	}
	for _, id := range slices.Sorted(maps.Keys(rec.Resources)) {
		r := rec.Resources[id]
		s := Source{
			Resource:   addrs.Resource{Stack: stack, StackPath: path, LogicalID: id, Path: r.ConstructPath()},
			physicalID: r.PhysicalID, logsOf: resourcetype.LogsOf(r.ResourceType, r.Properties),
		}
		for _, l := range resourcetype.Logs(r.ResourceType, r.PhysicalID, r.Properties) {
			if l.Container == "" {
				s.logs = append(s.logs, l)
			} else {
				sources = append(sources, s.container(l))
			}
		}
		sources = append(sources, s)
		if !resourcetype.IsStack(r.ResourceType) {
			continue
		}
		nested := stack
		nested.Name = state.NestedStackName(stack.Name, id)
		sources = append(sources, Sources(states, nested, path)...)
	}
	return sources
}

// container returns the source of one container of a task definition. As in the CDK, its path is below that of the task definition.
func (s Source) container(l resourcetype.Log) Source {
	s.logs = []resourcetype.Log{l}
	s.LogicalID += "/" + l.Container
	if s.Path != "" {
		s.Path = strings.TrimSuffix(s.Path, "/Resource") + "/" + l.Container
	}
	return s
}

// Select returns the sources that an address of a resource or a construct refers to. It adds the resources of their nested stacks, the
// containers of task definitions, and the containers that services run. It leaves out flow logs and trails, unless the address has no
// other logs.
func Select(sources []Source, address string) ([]Source, error) {
	list := make([]addrs.Resource, len(sources))
	for i, s := range sources {
		list[i] = s.Resource
	}
	found, err := addrs.FindAll(list, address)
	if err != nil {
		return nil, err
	}
	// chosen has the resources as if each were a nested stack, so that a resource is selected if any prefix of its name is in the set.
	chosen := map[addrs.StackRef]bool{}
	for _, r := range found {
		chosen[asStack(r)] = true
	}
	within := func(s Source) bool {
		for ref := asStack(s.Resource); ; {
			if chosen[ref] {
				return true
			}
			end := strings.LastIndexAny(ref.Name, "~/")
			if end < 0 {
				return false
			}
			ref.Name = ref.Name[:end]
		}
	}
	used := map[string]bool{}
	for _, s := range sources {
		if s.logsOf != "" && within(s) {
			used[s.logsOf] = true
		}
	}
	unselected := func(s Source) bool { return !within(s) && !used[s.physicalID] }
	if quiet := slices.DeleteFunc(WithoutTraffic(sources), unselected); slices.ContainsFunc(quiet, func(s Source) bool { return len(s.logs) > 0 }) {
		return quiet, nil
	}
	return slices.DeleteFunc(slices.Clone(sources), unselected), nil
}

// WithoutTraffic returns the sources without the log groups of flow logs and trails, whose events would bury those of the app's code. A
// function or a container that writes to such a log group keeps it.
func WithoutTraffic(sources []Source) []Source {
	key := func(s Source, l resourcetype.Log) groupKey {
		return groupKey{s.Stack.Account, cmp.Or(l.Region, s.Stack.Region), l.Group}
	}
	traffic := map[groupKey]bool{}
	for _, s := range sources {
		for _, l := range s.logs {
			if l.Traffic {
				traffic[key(s, l)] = true
			}
		}
	}
	quiet := slices.Clone(sources)
	for i, s := range quiet {
		quiet[i].logs = slices.DeleteFunc(slices.Clone(s.logs), func(l resourcetype.Log) bool { return l.Traffic || (l.Declared && traffic[key(s, l)]) })
	}
	return quiet
}

func asStack(r addrs.Resource) addrs.StackRef {
	r.Stack.Name = state.NestedStackName(r.Stack.Name, r.LogicalID)
	return r.Stack
}

// Group is a log group, with the labels for its events.
type Group struct {
	// Stack is the outermost stack that uses the log group, with the log group's region.
	Stack addrs.StackRef
	Name  string
	// Label is the address of the only resource that writes to the log group. Otherwise it is the log group's own address, or its name.
	Label string

	// declared is the address of the log group's own resource. It is "" if that is not selected, and the events of other writers are then
	// left out.
	declared string
	// writers has the addresses of the selected resources that write to the log group, by resourcetype.LogWriter.
	writers map[string][]string
}

// groupKey identifies a log group. Several stacks may use the same one.
type groupKey struct{ account, region, name string }

func (g Group) key() groupKey { return groupKey{g.Stack.Account, g.Stack.Region, g.Name} }

// labelOf returns the label for the events of a log stream. ok is false if a resource that is not selected has written the stream.
func (g Group) labelOf(stream string) (label string, ok bool) {
	writer := resourcetype.LogWriter(stream)
	switch labels := g.writers[writer]; {
	case writer == "" || len(labels) > 1:
		return g.Label, true
	case len(labels) == 1:
		return labels[0], true
	}
	return g.declared, g.declared != ""
}

// Groups returns the log groups of the sources, each once. hidden has the addresses of the sources whose log group can't be read, because
// its name derives from a secret and is not in the state.
func Groups(sources []Source) (groups []Group, hidden []string) {
	names := &addrs.Set{}
	for _, s := range sources {
		names.Add(s.Stack)
	}
	index := map[groupKey]int{}
	for _, s := range sources {
		for _, l := range s.logs {
			label := names.Address(s.Resource)
			if l.Group == "" || state.HidesSecret(l.Group+" "+l.Region) {
				hidden = append(hidden, label)
				continue
			}
			stack := addrs.StackRef{Account: s.Stack.Account, Region: cmp.Or(l.Region, s.Stack.Region), Name: state.OutermostStack(s.Stack.Name)}
			added := Group{Stack: stack, Name: l.Group, writers: map[string][]string{}}
			i, ok := index[added.key()]
			if !ok {
				i = len(groups)
				index[added.key()] = i
				groups = append(groups, added)
			}
			switch g := &groups[i]; {
			case l.Declared:
				g.declared = label
			case !slices.Contains(g.writers[l.Writer], label):
				g.writers[l.Writer] = append(g.writers[l.Writer], label)
			}
		}
	}
	for i, g := range groups {
		groups[i].Label = cmp.Or(g.declared, g.Name)
		if labels := slices.Concat(slices.Collect(maps.Values(g.writers))...); len(labels) == 1 {
			groups[i].Label = labels[0]
		}
	}
	slices.Sort(hidden)
	return groups, slices.Compact(hidden)
}
