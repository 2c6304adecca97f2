package assembly

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// This file finds out which stacks of an app use which others.

// Link says that one stack depends on another, or reads a value from it.
type Link struct {
	Reader addrs.StackRef `json:"reader"`
	Source addrs.StackRef `json:"source"`
}

// Links returns the links in the manifest, and those that a template makes with a literal name. The CDK declares no dependency for a reference
// that is written by hand, or that crosses accounts. place returns where a stack is deployed.
func Links(stacks []*Stack, place func(*Stack) addrs.StackRef) (links []Link) {
	inApp := map[addrs.StackRef]bool{}
	exporters := map[addrs.StackRef]addrs.StackRef{} // The name in the key is that of the export.
	for _, s := range stacks {
		at := place(s)
		inApp[at] = true
		for _, export := range jsonvalue.ValuesOf[struct{ Name string }](s.Template, "Export") {
			exporters[addrs.StackRef{Account: at.Account, Region: at.Region, Name: export.Name}] = at
		}
	}
	seen := map[Link]bool{}
	for _, s := range stacks {
		at := place(s)
		sources := OutputSources(s.Template, at)
		for _, d := range s.Dependencies() {
			sources = append(sources, place(d))
		}
		for _, name := range jsonvalue.ValuesOf[string](s.Template, "Fn::ImportValue") {
			sources = append(sources, exporters[addrs.StackRef{Account: at.Account, Region: at.Region, Name: name}])
		}
		for _, source := range sources {
			if link := (Link{Reader: at, Source: source}); inApp[source] && source != at && !seen[link] {
				seen[link] = true
				links = append(links, link)
			}
		}
	}
	return links
}

// SourcesFirst sorts stacks so that each comes after those that it uses.
func SourcesFirst(stacks []*Stack, place func(*Stack) addrs.StackRef) []*Stack {
	sources := map[addrs.StackRef][]addrs.StackRef{}
	for _, l := range Links(stacks, place) {
		sources[l.Reader] = append(sources[l.Reader], l.Source)
	}
	depths := map[addrs.StackRef]int{}
	var depth func(addrs.StackRef) int
	depth = func(s addrs.StackRef) int {
		if depths[s] == 0 {
			depths[s] = 1 // This ends a cycle.
			for _, source := range sources[s] {
				depths[s] = max(depth(source)+1, depths[s])
			}
		}
		return depths[s]
	}
	return slices.SortedStableFunc(slices.Values(stacks), func(a, b *Stack) int { return depth(place(a)) - depth(place(b)) })
}
