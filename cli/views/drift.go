package views

import (
	"cmp"
	"fmt"
	"io"

	"github.com/slipway-cdk/slipway/internal/tasks"
)

// driftValueWidth is how many columns of a value are shown without --verbose.
const driftValueWidth = 200

// Drift prints how resources differ from their baselines.
func (s *Streams) Drift(w io.Writer, r tasks.DriftReport) {
	limit := driftValueWidth
	if s.Verbose {
		limit = 0
	}
	for _, stack := range r.Stacks {
		fmt.Fprintln(w, Clean(fmt.Sprintf("%s (%s): %s", stack.Stack, stack.Region, stack.Summary())))
		for _, f := range stack.Resources {
			fmt.Fprintln(w, Clean(fmt.Sprintf("  %-9s  %s  %s  %s", f.Status, f.LogicalID, f.Type, cmp.Or(f.Reason, f.PhysicalID))))
			for _, d := range f.Differences {
				fmt.Fprintf(w, "    %s\n", Clean(d.Path))
				if d.Expected != nil {
					fmt.Fprintf(w, "      - %s\n", value(d.Expected, limit))
				}
				if d.Actual != nil {
					fmt.Fprintf(w, "      + %s\n", value(d.Actual, limit))
				}
			}
		}
	}
}
