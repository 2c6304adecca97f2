package locate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
)

// Select is assembly.Select with the rule for the flag --region: a literal name that matches stacks in several regions selects only those
// in that region. It prints a notice of the stacks that this leaves out. Globs, exclusions and dependencies are not narrowed.
func (sel *Selector) Select(asm *assembly.Assembly, patterns []string, opts assembly.SelectOptions) (selected, added []*assembly.Stack, err error) {
	var narrowed []string
	var elsewhere []*assembly.Stack
	for _, pattern := range patterns {
		here, others, err := sel.splitByRegion(asm, pattern, opts)
		switch {
		case err != nil:
			return nil, nil, err
		case len(others) == 0:
			narrowed = append(narrowed, pattern)
		default:
			narrowed = append(narrowed, collections.Map(here, sel.PatternOf)...)
			elsewhere = append(elsewhere, others...)
		}
	}
	if selected, added, err = assembly.Select(asm, narrowed, opts); err != nil {
		return nil, nil, err
	}
	elsewhere = slices.DeleteFunc(elsewhere, func(s *assembly.Stack) bool { return slices.Contains(selected, s) })
	if len(elsewhere) > 0 {
		sel.Streams.Notice("Leaving out the stacks that are not in %s: %s.", sel.Scope.Region, sel.listAddresses(elsewhere))
	}
	return selected, added, nil
}

// splitByRegion returns the stacks that a literal name matches in the region of --region, and those in other regions. It returns neither
// if the flag does not narrow the pattern.
func (sel *Selector) splitByRegion(asm *assembly.Assembly, pattern string, opts assembly.SelectOptions) (here, others []*assembly.Stack, err error) {
	if sel.Scope.Region == "" || strings.HasPrefix(pattern, "!") {
		return nil, nil, nil
	}
	alone := opts
	alone.Exclusively = true
	alone.Unambiguous = false
	matches, _, _ := assembly.Select(asm, []string{pattern}, alone) // The caller's own selection reports the error.
	regions := map[string]bool{}
	for _, s := range matches {
		if !slices.Contains([]string{s.Name, s.DisplayName, s.ID}, addrs.ParseStack(pattern).Name) {
			return nil, nil, nil // The pattern is a glob.
		}
		region := partition.Region(cmp.Or(s.Region, sel.Scope.Region))
		regions[region] = true
		if region == partition.Region(sel.Scope.Region) {
			here = append(here, s)
		} else {
			others = append(others, s)
		}
	}
	switch {
	case len(regions) < 2:
		return nil, nil, nil
	case len(here) == 0:
		return nil, nil, diag.Diagnostics{{
			Severity: diag.Error, Code: "ambiguous_stack", Summary: fmt.Sprintf("stack %q is in several regions, but not in %s", pattern, sel.Scope.Region),
			Detail: "the app has " + sel.listAddresses(others), Next: "Name the stacks that you mean by these addresses.",
		}}
	case opts.Unambiguous:
		here, err = assembly.InOneAccount(pattern, here, opts.Home)
	}
	return here, others, err
}

// PatternOf returns a pattern that selects one stack of the app. Its artifact ID alone would not, because that may be the name of others.
func (sel *Selector) PatternOf(s *assembly.Stack) string {
	const anyAccount = "000000000000" // An address needs an account. A stack without one matches every account.
	ref := TargetOf(s, sel.Home)
	return addrs.StackRef{Account: cmp.Or(ref.Account, anyAccount), Region: cmp.Or(ref.Region, sel.Scope.Region), Name: s.ID}.String()
}

func (sel *Selector) listAddresses(stacks []*assembly.Stack) string {
	return strings.Join(collections.SortUnique(collections.Map(stacks, func(s *assembly.Stack) string {
		ref := TargetOf(s, sel.Home)
		return texts.JoinNonEmpty("/", ref.Account, ref.Region, ref.Name)
	})), ", ")
}
