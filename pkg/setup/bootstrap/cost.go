package bootstrap

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/setup/prices"
)

// Parts estimates the monthly cost of each resource type in a template. The result is sorted by descending cost and then by name. Parts
// ignores the template's Conditions, so it may count resources that are never created.
func Parts(template []byte) ([]prices.Part, error) {
	var t struct {
		Resources map[string]struct{ Type string }
	}
	if err := json.Unmarshal(template, &t); err != nil {
		return nil, fmt.Errorf("reading the template of the control plane: %w", err)
	}
	counts := map[string]int{}
	for _, r := range t.Resources {
		counts[r.Type]++
	}
	var parts []prices.Part
	for name, n := range counts {
		parts = append(parts, prices.Part{Type: name, Count: n, Monthly: float64(n) * prices.AtRest(name)})
	}
	slices.SortFunc(parts, func(a, b prices.Part) int {
		return cmp.Or(cmp.Compare(b.Monthly, a.Monthly), cmp.Compare(a.Type, b.Type))
	})
	return parts, nil
}

// Monthly adds up the lines of a cost estimate, in US dollars a month.
func Monthly(parts []prices.Part) float64 {
	sum := 0.0
	for _, p := range parts {
		sum += p.Monthly
	}
	return sum
}

// MonthlySweeps returns the cost of the scheduled job that looks for interrupted deploys, in US dollars a month. It assumes that the
// control plane is idle. The result of Monthly does not include this cost.
func MonthlySweeps() (sum float64) {
	for price, amount := range prices.IdleSweeps() {
		sum += amount * prices.Table()[price].Each
	}
	return sum
}
