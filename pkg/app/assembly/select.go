package assembly

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"sort"
	"strings"

	"github.com/agext/levenshtein"
	"github.com/bmatcuk/doublestar/v4"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// SelectOptions controls which stacks Select returns.
type SelectOptions struct {
	// All selects every stack. Patterns can then only exclude stacks.
	All bool
	// Exclusively selects only the stacks that match the patterns, without their dependencies.
	Exclusively bool
	// Dependents also selects the stacks that depend on the selected ones, instead of the stacks that they depend on. A destroy needs this,
	// because a stack's export can't be deleted while another stack imports it.
	Dependents bool
	// Account limits the selection to stacks that are in this account or don't specify an account. A pattern that matches none of those
	// stacks is an error.
	Account string
	// OtherAccounts lets patterns match stacks in any account. The Account field is then used only to choose between stacks that have the
	// same name.
	OtherAccounts bool
	// Unambiguous makes it an error if a name that is not a glob matches stacks in several accounts.
	Unambiguous bool
	// Home is the default account for stacks that don't specify one.
	Home string
	// HomeRegion is the default region for stacks that don't specify one.
	HomeRegion string
}

// Select chooses stacks by physical name, construct path ("Prod/Web") or artifact ID, or by a glob over any of these ("Prod/*", "**/Web").
// A literal name may be prefixed with "ACCOUNT/" or "ACCOUNT/REGION/". If no pattern is given, the app must have exactly one stack. The
// stacks are returned in the order of asm.Stacks. The second result lists the stacks that were selected only because of a dependency.
//
// A pattern that begins with "!" excludes the matching stacks, even if a selected stack depends on them. If every pattern is an exclusion,
// all remaining stacks are selected.
//
// Select returns diag.Diagnostics if the app has no stacks, if it has several stacks and no pattern is given, or if a pattern matches
// nothing. In the last case, the error suggests the closest name.
func Select(asm *Assembly, patterns []string, opts SelectOptions) (selected, added []*Stack, err error) {
	if len(asm.Stacks) == 0 {
		return nil, nil, diag.Diagnostics{{
			Severity: diag.Error,
			Code:     "no_stacks",
			Summary:  "the app has no stacks",
			Detail:   "the cloud assembly in " + asm.Dir + " has none",
			Next:     "Define a stack in the app, and check the context that decides about it.",
		}}
	}
	eligible := asm.Stacks
	if !opts.OtherAccounts {
		eligible = opts.inAccount(eligible)
	}
	if len(eligible) == 0 {
		return nil, nil, opts.wrongAccountError("the app has no stack in account "+opts.Account, asm.Stacks)
	}
	patterns, excluded, err := opts.exclusions(asm, patterns)
	if err != nil {
		return nil, nil, err
	}
	named := map[*Stack]bool{}
	switch {
	case opts.All && len(patterns) > 0:
		return nil, nil, diag.Errorf("stacks were named together with --all", strings.Join(patterns, ", ")).WithCode("invalid_usage")
	case opts.All, len(patterns) == 0 && len(excluded) > 0:
		for _, s := range eligible {
			named[s] = true
		}
	case len(patterns) == 0:
		if len(eligible) > 1 {
			return nil, nil, diag.Diagnostics{{
				Severity: diag.Error,
				Code:     "no_stack_selected",
				Summary:  "the app has several stacks, and none was named",
				Detail:   listing(asm),
				Next:     adviceToSelect(asm, eligible),
			}}
		}
		named[eligible[0]] = true
	default:
		var ds diag.Diagnostics
		for _, p := range patterns {
			found, err := opts.match(asm, p)
			if err == nil {
				found, err = opts.narrow(p, found)
			}
			if err != nil {
				ds = append(ds, diag.From(err)...)
			}
			for _, s := range found {
				named[s] = true
			}
		}
		if err := ds.Err(); err != nil {
			return nil, nil, err
		}
	}

	chosen := map[*Stack]bool{}
	for _, s := range excluded {
		delete(named, s)
		chosen[s] = true // mark the excluded stack as visited, so that the search for dependencies skips it
	}
	if len(named) == 0 {
		return nil, nil, diag.Diagnostics{{
			Severity: diag.Error, Code: "no_stacks", Summary: "every selected stack is excluded", Detail: "the app has " + listing(asm),
			Next: "Name the stacks that you mean.",
		}}
	}
	for s := range named {
		chosen[s] = true
	}
	if !opts.Exclusively {
		next := dependencies(asm)
		if opts.Dependents {
			next = reversed(asm, next)
		}
		for s := range named {
			addReachable(s, next, chosen)
		}
	}
	for _, s := range eligible {
		if chosen[s] && !slices.Contains(excluded, s) {
			selected = append(selected, s)
			if !named[s] {
				added = append(added, s)
			}
		}
	}
	return selected, added, nil
}

// adviceToSelect says how to select among several stacks. If there are Stages, it advises one of them, because --all would include
// production.
func adviceToSelect(asm *Assembly, stacks []*Stack) string {
	pipelines := asm.PipelineStages()
	var stages []string
	for _, s := range stacks {
		isStackName := slices.ContainsFunc(asm.Stacks, func(other *Stack) bool { return other.Name == s.Stage() })
		if s.Stage() != "" && !isStackName && !slices.Contains(pipelines, s.Stage()) {
			stages = append(stages, s.Stage())
		}
	}
	if len(stages) == 0 {
		return "Name one or more of them, or give --all."
	}
	i := slices.IndexFunc(stages, func(stage string) bool { return !strings.Contains(strings.ToLower(stage), "prod") })
	return "Name one or more of them, or a Stage such as " + stages[max(i, 0)] + "."
}

// exclusions separates the "!" patterns from the ordinary patterns. It returns the ordinary patterns and the excluded stacks. An exclusion
// that matches nothing is an error. Otherwise a typo would select a stack that the user meant to protect.
func (o SelectOptions) exclusions(asm *Assembly, patterns []string) (selecting []string, excluded []*Stack, err error) {
	for _, p := range patterns {
		rest, excludes := strings.CutPrefix(p, "!")
		if !excludes {
			selecting = append(selecting, p)
			continue
		}
		found, err := o.match(asm, rest)
		if err != nil {
			return nil, nil, diag.Diagnostics{{
				Severity: diag.Error, Code: "stack_not_found", Summary: fmt.Sprintf("%q excludes no stack", p), Detail: "the app has " + listing(asm),
				Next: "Correct the pattern. '!Prod/**' excludes the stacks of the Stage Prod.",
			}}
		}
		excluded = append(excluded, found...)
	}
	return selecting, excluded, nil
}

var alternatives = lazy.Regexp(`@\(([^()]*)\)`)

// withBraces rewrites @(A|B), which the CDK CLI accepts too, as {A,B}.
func withBraces(pattern string) string {
	return alternatives().ReplaceAllStringFunc(pattern, func(group string) string {
		return "{" + strings.ReplaceAll(group[len("@("):len(group)-len(")")], "|", ",") + "}"
	})
}

// match returns the stacks that match one pattern. It tries the pattern as a literal name first and then as a glob, so that users can
// select a stack whose name contains a glob character.
func (o SelectOptions) match(asm *Assembly, pattern string) ([]*Stack, error) {
	var found []*Stack
	for _, s := range asm.Stacks {
		if pattern == s.Name || pattern == s.DisplayName || pattern == s.ID {
			found = append(found, s)
		}
	}
	if len(found) > 0 {
		return found, nil
	}
	if address := addrs.ParseStack(pattern); address.Account != "" && address.Nested == "" {
		for _, s := range asm.Stacks {
			ref := addrs.StackRef{Account: cmp.Or(s.Account, o.Home), Region: cmp.Or(s.Region, o.HomeRegion), Name: s.Name}
			if address.Matches(ref, s.DisplayName, s.ID) {
				found = append(found, s)
			}
		}
		if len(found) > 0 {
			return found, nil
		}
	}
	glob := withBraces(pattern)
	if !doublestar.ValidatePattern(glob) {
		return nil, diag.Diagnostics{{
			Severity: diag.Error,
			Code:     "invalid_usage",
			Summary:  fmt.Sprintf("%q is not a valid pattern", pattern),
			Detail:   "a bracket or brace is not closed",
			Next:     "The app has " + listing(asm) + ".",
		}}
	}
	for _, s := range asm.Stacks {
		for _, name := range []string{s.Name, s.DisplayName, s.ID} {
			if ok, _ := doublestar.Match(glob, name); ok {
				found = append(found, s)
				break
			}
		}
	}
	if len(found) > 0 {
		return found, nil
	}
	d := diag.Diagnostic{
		Severity: diag.Error,
		Code:     "stack_not_found",
		Summary:  fmt.Sprintf("no stack matches %q", pattern),
		Detail:   "the app has " + listing(asm),
	}.WithNext(diag.Slipway("list"), " shows the stacks.")
	if slices.ContainsFunc(asm.Stacks, func(s *Stack) bool { return strings.HasPrefix(s.DisplayName, pattern+"/") }) {
		d.Next = fmt.Sprintf("'%s/**' selects the stacks in %[1]s.", pattern)
	} else if near := nearest(asm, pattern); near != "" {
		d.Next = fmt.Sprintf("Did you mean %q?", near)
	}
	return nil, diag.Diagnostics{d}
}

// nearest returns the name or path of the stack or Stage that is closest to the user's input, or "" if none is close.
func nearest(asm *Assembly, typed string) string {
	type candidate struct {
		name  string
		score float64
	}
	var list []candidate
	for _, s := range asm.Stacks {
		for _, name := range []string{s.Name, s.DisplayName} {
			list = append(list, candidate{name, levenshtein.Match(strings.ToLower(typed), strings.ToLower(name), nil)})
		}
	}
	for _, s := range asm.Stacks {
		for stage := s.Stage(); stage != "" && stage != "."; stage = path.Dir(stage) {
			if strings.EqualFold(typed, stage) {
				return stage
			}
		}
	}
	sort.SliceStable(list, func(i, j int) bool { return list[i].score > list[j].score })
	if list[0].score < 0.6 {
		return ""
	}
	return list[0].name
}

// listing formats the stacks as a user would type them. It shows each stack's name, and also the construct path if that differs from the
// name.
func listing(asm *Assembly) string {
	names := make([]string, 0, len(asm.Stacks))
	for _, s := range asm.Stacks {
		if s.DisplayName != s.Name {
			names = append(names, s.Name+" ("+s.DisplayName+")")
		} else {
			names = append(names, s.Name)
		}
	}
	return strings.Join(names, ", ")
}

// dependencies returns the direct dependencies of each stack. For an assembly that does not come from Read, it derives them from
// DependsOn.
func dependencies(asm *Assembly) map[*Stack][]*Stack {
	byName := map[string][]*Stack{}
	for _, s := range asm.Stacks {
		byName[s.Name] = append(byName[s.Name], s)
	}
	out := make(map[*Stack][]*Stack, len(asm.Stacks))
	for _, s := range asm.Stacks {
		if s.deps != nil {
			out[s] = s.deps
			continue
		}
		for _, name := range s.DependsOn {
			out[s] = append(out[s], byName[name]...)
		}
	}
	return out
}

func reversed(asm *Assembly, deps map[*Stack][]*Stack) map[*Stack][]*Stack {
	out := make(map[*Stack][]*Stack, len(deps))
	for _, s := range asm.Stacks {
		for _, d := range deps[s] {
			out[d] = append(out[d], s)
		}
	}
	return out
}

// addReachable marks every stack that is reachable from s as chosen.
func addReachable(s *Stack, next map[*Stack][]*Stack, chosen map[*Stack]bool) {
	for _, n := range next[s] {
		if !chosen[n] {
			chosen[n] = true
			addReachable(n, next, chosen)
		}
	}
}
