package planfile

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
)

// checkValues returns an error if the file shows another value than the deploy would send. The plans have the same inputs, so somebody has
// edited the file. `slipway show` prints the file, and a deploy takes its values from the assembly.
func (f File) checkValues(now []plan.StackView) error {
	type resource struct{ account, region, stack, logicalID, leftover string }
	saved := map[resource]diff.Change{}
	for _, v := range f.Plan {
		for _, c := range v.Changes {
			saved[resource{v.Account, v.Region, v.Stack, c.LogicalID, c.Leftover}] = c
		}
	}

	for _, v := range now {
		for _, c := range v.Changes {
			path := differingValue(saved[resource{v.Account, v.Region, v.Stack, c.LogicalID, c.Leftover}], c)
			if path == "" {
				continue
			}
			return diag.Diagnostics{{
				Severity: diag.Error, Code: codes.StalePlan, Stack: v.Stack, LogicalID: c.LogicalID, Summary: "the plan is stale",
				Detail: "it shows another value of " + path + " than the assembly has, and an edit of the file does not change the deploy", Next: planAgain,
			}}
		}
	}
	return nil
}

// differingValue returns the path of a property whose new value differs between two plans of a change, or "". It compares only what
// both plans show, because releases and live values differ in the paths that they list.
func differingValue(saved, now diff.Change) string {
	for _, is := range now.Changes {
		shown := slices.DeleteFunc(slices.Clone(saved.Changes), func(was diff.PropertyChange) bool { return was.Path != is.Path || was.Unknown })
		// A list may have a removed and an added item at one position, and the removal has no new value.
		if len(shown) == 0 || is.Unknown || is.New == nil || is.ChangedOutside {
			continue
		}
		if !slices.ContainsFunc(shown, func(was diff.PropertyChange) bool { return sameJSON(was.New, is.New) }) {
			return is.Path
		}
	}
	return ""
}

// sameJSON reports whether a value that was read from a file is the encoded form of another.
func sameJSON(read, value any) bool {
	var decoded any
	body, err := format.Marshal(value)
	if err == nil {
		err = format.Unmarshal(body, &decoded)
	}
	return err == nil && jsonvalue.Equal(read, decoded)
}
