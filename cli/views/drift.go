package views

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan/drift"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// driftValueWidth is how many columns of a value are shown without --verbose.
const driftValueWidth = 200

// driftNames is the maximum number of resource names on one line of the drift output. The limit does not apply with --verbose.
const driftNames = 3

// Drift prints how the live resources differ from the properties that Slipway expects them to have (their baselines). It also lists the
// resources and properties that were not compared.
func (s *Streams) Drift(w io.Writer, r tasks.DriftReport) { s.DriftAmong(w, r) }

// DriftAmong is like Drift, but also takes the stacks that the user selected. They are used only to decide whether the stack names in the
// output need an account or a region. They need not have been checked for drift.
func (s *Streams) DriftAmong(w io.Writer, r tasks.DriftReport, asked ...addrs.StackRef) {
	s.drift(w, r, asked, s.Verbose)
}

// DriftToAccept is like DriftAmong, but also prints the live values that --accept stores as the expected values for later checks.
func (s *Streams) DriftToAccept(w io.Writer, r tasks.DriftReport, asked ...addrs.StackRef) {
	s.drift(w, r, asked, true)
}

func (s *Streams) drift(w io.Writer, r tasks.DriftReport, asked []addrs.StackRef, recordable bool) {
	limit := driftValueWidth
	if s.Verbose {
		limit = 0
	}
	var refs []addrs.StackRef
	for _, stack := range r.Stacks {
		refs = append(refs, addrs.StackRef{Account: stack.Account, Region: stack.Region, Name: stack.Stack})
	}
	among := addrs.Of(slices.Concat(refs, asked)...)
	for i, stack := range r.Stacks {
		fmt.Fprintln(w, Clean(fmt.Sprintf("%s (%s): %s", s.Names.Stack(stack.Stack), among.Environment(refs[i]), stack.Summary())))
		name := func(logicalID string) string {
			if label := stack.Label(logicalID); s.Verbose && label != logicalID {
				return label + " [" + logicalID + "]"
			}
			return stack.Label(logicalID)
		}
		for _, f := range stack.Resources {
			fmt.Fprintln(w, Clean(fmt.Sprintf("  %-9s  %s  %s  %s", f.Status, name(f.LogicalID), f.Type, cmp.Or(f.Reason, f.PhysicalID))))
			for _, d := range f.Differences {
				printDifference(w, d, limit)
			}
		}
		rest := stack.NotCompared
		if recordable {
			rest = printRecordable(w, rest, name, limit)
		}
		s.printNotCompared(w, rest, name)
		if stack.Masked && (recordable || len(stack.Resources) > 0) {
			fmt.Fprintln(w, "  Variables, parameter values and user data are masked. The option --show-values of drift shows them.")
		}
		if s.Verbose {
			printIgnoredTags(w, stack.Ignored, name)
		}
	}
}

func printIgnoredTags(w io.Writer, entries []tasks.IgnoredTags, name func(logicalID string) string) {
	if len(entries) > 0 {
		fmt.Fprintln(w, "  Ignored tags:")
	}
	for _, e := range entries {
		fmt.Fprintln(w, Clean(fmt.Sprintf("    %s  %s  %s", name(e.LogicalID), e.Type, strings.Join(e.Keys, ", "))))
	}
}

func printDifference(w io.Writer, d drift.Difference, limit int) {
	fmt.Fprintf(w, "    %s\n", Clean(d.Path))
	if d.Expected != nil {
		fmt.Fprintf(w, "      - %s\n", value(d.Expected, limit))
	}
	if d.Actual != nil {
		fmt.Fprintf(w, "      + %s\n", value(d.Actual, limit))
	}
}

// printRecordable prints the live values of properties that could not be compared because no expected value is stored for them. It returns
// the entries without those properties.
func printRecordable(w io.Writer, entries []tasks.NotCompared, name func(logicalID string) string, limit int) (rest []tasks.NotCompared) {
	for _, n := range entries {
		if n.Recordable() {
			label := "not in the baseline"
			if n.Recorded {
				label = "recorded"
			}
			fmt.Fprintln(w, Clean(fmt.Sprintf("  %-9s  %s  %s", label, name(n.LogicalID), n.Type)))
		}
		var others []drift.Gap
		for _, g := range n.Properties {
			if g.Recordable {
				printDifference(w, drift.Difference{Path: g.Property, Actual: g.Actual}, limit)
			} else {
				others = append(others, g)
			}
		}
		n.Properties = others
		if len(others) > 0 {
			rest = append(rest, n)
		}
	}
	return rest
}

// printNotCompared prints one line for each resource type and reason. Resources share a line if the same properties were skipped for them.
func (s *Streams) printNotCompared(w io.Writer, entries []tasks.NotCompared, name func(logicalID string) string) {
	type group struct{ typeName, properties, reason string }
	var groups []group
	ids := map[group][]string{}
	for _, n := range entries {
		byReason := map[string][]string{}
		for _, g := range n.Properties {
			if s.Verbose || !g.Routine {
				byReason[g.Reason] = append(byReason[g.Reason], g.Property)
			}
		}
		for _, reason := range slices.Sorted(maps.Keys(byReason)) {
			g := group{n.Type, strings.Join(byReason[reason], ", "), reason}
			if ids[g] == nil {
				groups = append(groups, g)
			}
			ids[g] = append(ids[g], name(n.LogicalID))
		}
	}
	if len(groups) > 0 {
		fmt.Fprintln(w, "  Not compared:")
	}
	for _, g := range groups {
		named := texts.FirstFew(ids[g], driftNames)
		if s.Verbose {
			named = strings.Join(ids[g], ", ")
		}
		fmt.Fprintln(w, Clean(fmt.Sprintf("    %s  %s  %s (%s)", named, g.typeName, g.properties, g.reason)))
	}
}

// DriftAdvice prints the commands and flags with which the user can resolve the drift that was found.
func (s *Streams) DriftAdvice(r tasks.DriftReport) {
	var modified, recordable bool
	for _, stack := range r.Stacks {
		modified = modified || stack.Count(tasks.Modified) > 0
		recordable = recordable || slices.ContainsFunc(stack.NotCompared, tasks.NotCompared.Recordable)
		if advice := stack.AdviceForDeleted(); advice.Plain != "" {
			s.Notice("%s", advice)
		}
	}
	if modified {
		s.Notice("For modified resources, --revert restores the baseline and --accept keeps the changes.")
	}
	if recordable {
		s.Notice("The properties that are not in the baseline may have been changed by hand. If their live values are right, --accept records them.")
	}
}
