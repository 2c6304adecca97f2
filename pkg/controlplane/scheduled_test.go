package controlplane

import (
	"slices"
	"testing"
	"time"
)

func TestAScheduledDriftCheckEmitsAMetricEvenWithoutDrift(t *testing.T) {
	for answer, want := range map[string][]float64{`{"drifted":3}`: {3}, `{"drifted":0}`: {0}, `{}`: nil} {
		var got []float64
		for _, m := range metricsOf([]byte(`{"action":"close"}`), []byte(answer), time.Time{}) {
			if m.name == DriftedMetric {
				got = append(got, m.value)
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s is measured as %v", answer, got)
		}
	}
}
