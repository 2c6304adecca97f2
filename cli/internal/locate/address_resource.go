package locate

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/lib/construct"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/lib/limits"
	"github.com/slipway-cdk/slipway/pkg/report/stackview"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// This file converts resource addresses, such as construct paths, to the logical IDs that the deploy engine expects. An address that
// matches no resource is passed on unchanged, and the deploy engine reports the error.

// DeclaredResources lists the resources in the templates of stacks and their nested stacks. It skips a template that it can't read.
func (sel *Selector) DeclaredResources(asm *assembly.Assembly, stacks []*assembly.Stack) (list []addrs.Resource) {
	for _, d := range sel.DeclaredWithTypes(asm, stacks) {
		list = append(list, d.Resource)
	}
	return list
}

// Declared is a resource of a template, and its type.
type Declared struct {
	addrs.Resource

	Type string
}

// DeclaredWithTypes is like DeclaredResources, and also returns the types.
func (sel *Selector) DeclaredWithTypes(asm *assembly.Assembly, stacks []*assembly.Stack) (list []Declared) {
	for _, s := range stacks {
		var walk func(ref addrs.StackRef, body []byte, tree *construct.Tree, nested map[string]string, outer []string)
		walk = func(ref addrs.StackRef, body []byte, tree *construct.Tree, nested map[string]string, outer []string) {
			var t struct {
				Resources map[string]struct {
					Type     any
					Metadata map[string]any
				}
			}
			_ = json.Unmarshal(body, &t) // a malformed template is reported later, when the command runs
			for _, id := range slices.Sorted(maps.Keys(t.Resources)) {
				path, _ := t.Resources[id].Metadata["aws:cdk:path"].(string)
				r := addrs.Resource{Stack: ref, StackPath: s.DisplayName, LogicalID: id, Path: cmp.Or(path, tree.Of(id).ConstructPath)}
				typ, _ := t.Resources[id].Type.(string)
				list = append(list, Declared{Resource: r, Type: typ})
				file := nested[id]
				if file == "" || slices.Contains(outer, file) || len(list) > limits.Resources*len(stacks) {
					continue
				}
				if inner, err := os.ReadFile(file); err == nil {
					deeper, _ := asm.Nested(s, file, inner)
					walk(nestedRef(ref, id), inner, tree.In(id), deeper, append(slices.Clip(outer), file))
				}
			}
		}
		walk(TargetOf(s, sel.Home), s.Template, s.Constructs, s.NestedTemplates, nil)
	}
	return list
}

func nestedRef(parent addrs.StackRef, logicalID string) addrs.StackRef {
	parent.Name = state.NestedStackName(parent.Name, logicalID)
	return parent
}

// deployedResources are the resources in the state of some stacks.
type deployedResources struct {
	List []addrs.Resource
	// unused holds the logical and physical IDs of retained resources (orphans), and of replaced resources that await deletion. An address
	// that equals one of these IDs is passed to the run unchanged, even if a construct has the same name.
	unused map[string]bool
	// complete is true if the unused field lists every retained or replaced resource. It is false if the command uses a control plane,
	// because the CLI then can't read the file that lists those resources (the stack's sidecar file). In that case, a name without "/" or
	// "." might be the ID of a resource that is missing from the list, so it is treated as a construct path only if it is in named.
	complete bool
	// named has the single words that a control plane has confirmed to name only a resource in use.
	named map[string]bool
}

// MayBeID reports whether an address has the form of a logical ID or a resource's name.
func MayBeID(address string) bool { return !strings.ContainsAny(address, "/.") }

// ReadResources reads the state of the stacks and their nested stacks, but only if that is needed to resolve the addresses. It skips
// unreadable state: the run reports that error later, and an address that is already a logical ID works without the state.
func (book *Addresses) ReadResources(ctx context.Context, stacks []*assembly.Stack, addresses []string) deployedResources {
	d := deployedResources{unused: map[string]bool{}, complete: book.Plane.Capabilities().Reports == nil}
	described := book.describeResources(ctx, stacks, addresses, &d)
	if !slices.ContainsFunc(addresses, func(address string) bool { return d.complete || !MayBeID(address) }) {
		d.List = described
		return d
	}
	var read func(ref addrs.StackRef, stackPath string)
	read = func(ref addrs.StackRef, stackPath string) {
		within := Scope{Account: ref.Account, Region: ref.Region, StateAccount: book.Scope.StateAccount}
		body, err := book.Pull(ctx, within, ref.Name)
		if err != nil {
			return
		}
		rec, _, err := state.DecodeLenient(body)
		if err != nil {
			return
		}
		for _, o := range rec.Orphans {
			d.keep(o.LogicalID, o.Resource)
		}
		if d.complete {
			d.keepCleanup(ctx, book.Plane, within, ref.Name)
		}
		for _, id := range slices.Sorted(maps.Keys(rec.Resources)) {
			r := rec.Resources[id]
			d.List = append(d.List, addrs.Resource{Stack: ref, StackPath: stackPath, LogicalID: id, Path: r.ConstructPath()})
			if r != nil && resourcetype.IsStack(r.ResourceType) {
				read(nestedRef(ref, id), stackPath)
			}
		}
	}
	for _, s := range stacks {
		read(TargetOf(s, book.Home), book.pathOf(s))
	}
	return d
}

// generatedID matches the logical IDs that the CDK generates, which end in a hash.
var generatedID = lazy.Regexp(`[0-9A-F]{8}$`)

// describeResources requests the resources of the only stack from a control plane, and fills in d.named. It sends the request only if an
// address is a single word that may be a construct's name. After an error, such a word remains a logical ID.
func (book *Addresses) describeResources(ctx context.Context, stacks []*assembly.Stack, addresses []string, d *deployedResources) (list []addrs.Resource) {
	queries := book.Plane.Capabilities().Queries
	mayBeName := func(address string) bool { return MayBeID(address) && !generatedID().MatchString(address) }
	if queries == nil || len(stacks) != 1 || !slices.ContainsFunc(addresses, mayBeName) {
		return nil
	}
	ref := TargetOf(stacks[0], book.Home)
	response, err := queries.View(ctx, stackview.Query{Subject: stackview.Details, Stacks: []addrs.StackRef{ref}})
	if err != nil || response.Details == nil {
		return nil
	}
	d.named = map[string]bool{}
	for _, r := range response.Details.Resources {
		list = append(list, addrs.Resource{Stack: ref, StackPath: book.pathOf(stacks[0]), LogicalID: r.LogicalID, Path: r.Path})
		d.named[r.Name] = r.Name != ""
	}
	return list
}

// pathOf returns the construct path of a stack in the app, or its display name if the app has not been read.
func (book *Addresses) pathOf(s *assembly.Stack) string {
	if book.addressed != nil {
		for _, inApp := range book.addressed.stacks {
			if IsStack(inApp, TargetOf(s, book.Home)) {
				return inApp.DisplayName
			}
		}
	}
	return s.DisplayName
}

func (d *deployedResources) keep(logicalID string, r *state.Resource) {
	d.unused[logicalID] = true
	if r != nil {
		d.unused[r.PhysicalID] = true
	}
}

func (d *deployedResources) keepCleanup(ctx context.Context, plane Plane, within Scope, name string) {
	files, err := within.Find(ctx, StatesOf(plane), name)
	var sidecar *state.Sidecar
	if err == nil {
		sidecar, _, err = files.LoadSidecar(ctx)
	}
	if err != nil {
		d.complete = state.IsNotFound(err)
		return
	}
	for _, old := range sidecar.Cleanup {
		d.keep(old.LogicalID, old.Resource)
	}
}

// IsLiteral reports whether a resource name from the command line must be used as it is, instead of being looked up as a construct path.
// That is so if it is, or might be, the ID of a retained or replaced resource.
func (d *deployedResources) IsLiteral(address string) bool {
	return d.unused[address] || (!d.complete && MayBeID(address) && !d.named[address])
}

// LogicalIDs converts resource addresses, such as construct paths, to logical IDs. It searches only the stack that the name argument
// identifies. That is either the top-level stack, given in outermost, or one of its nested stacks.
func (book *Addresses) LogicalIDs(ctx context.Context, outermost *assembly.Stack, name string, addresses []string) ([]string, error) {
	d := book.ReadResources(ctx, []*assembly.Stack{outermost}, addresses)
	own := slices.DeleteFunc(d.List, func(r addrs.Resource) bool { return r.Stack.Name != name })
	ids := slices.Clone(addresses)
	for i, address := range addresses {
		if d.IsLiteral(address) {
			continue
		}
		r, ok, err := addrs.Find(own, address)
		if err != nil {
			return nil, err
		}
		if ok {
			ids[i] = r.LogicalID
		}
	}
	return ids, nil
}

// SharedLogicalID converts a resource address, such as a construct path, to a logical ID. It is for flags that apply the logical ID to
// every selected stack. It fails if the path names a resource in one stack and another stack has a resource with the same logical ID,
// because the flag would affect both.
func SharedLogicalID(list []addrs.Resource, flag, address string) (string, error) {
	if slices.ContainsFunc(list, func(r addrs.Resource) bool { return r.LogicalID == address }) {
		return address, nil
	}
	r, ok, err := addrs.Find(list, address)
	if !ok {
		return address, err
	}
	for _, other := range list {
		if other.LogicalID == r.LogicalID && other.Stack != r.Stack {
			return "", refusal("ambiguous_resource", flag+" "+address+" would also apply to "+other.String()+", which has the same logical ID",
				"Select only the stack that you mean. If the flag should apply to both, give the logical ID "+r.LogicalID+".")
		}
	}
	return r.LogicalID, nil
}
