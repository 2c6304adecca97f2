package budget_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/limits"
	"github.com/slipway-cdk/slipway/pkg/template/budget"
)

func TestMeasure(t *testing.T) {
	shared := []any{"abc"}
	for _, c := range []struct {
		name  string
		value any
		want  budget.Size
	}{
		{"a string counts its bytes", "Größe", budget.Size{Bytes: 7, Values: 1}},
		{"a number counts its digits", json.Number("1024"), budget.Size{Bytes: 4, Values: 1}},
		{"an object counts its keys", map[string]any{"key": "ab"}, budget.Size{Bytes: 5, Values: 2}},
		{"a shared list counts each time", []any{shared, shared}, budget.Size{Bytes: 6, Values: 5}},
		{"a dynamic reference counts as eight more values", "{{resolve:ssm:a}}", budget.Size{Bytes: 17, Values: 9}},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got := budget.Measure(c.value); got != c.want {
				t.Errorf("got %+v, want %+v", got, c.want)
			}
		})
	}
}

func TestMeasureStopsAtTheLimit(t *testing.T) {
	var v any = ""
	for range 100 {
		v = []any{v, v}
	}
	if got := budget.Measure(v); got.Fits() || got.Total() > limits.Value+100*budget.PerValue {
		t.Errorf("Measure = %+v, want a total just above the limit of %v", got, limits.Value)
	}
}

func TestTheLimitsAreInclusive(t *testing.T) {
	largest := strings.Repeat("x", limits.Value-budget.PerValue)
	if !budget.Measure(largest).Fits() || budget.Measure(largest+"x").Fits() {
		t.Error("the largest string is not the last one that fits")
	}
	var w budget.Work
	if !w.Spend(limits.Evaluation) || w.Spend(1) || w.Spend(0) {
		t.Error("the work does not end at its limit")
	}
}
