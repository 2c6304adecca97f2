//go:build !localonly

package command

import (
	"reflect"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/setup/doctor/finding"
)

func TestDirectNeedsNoControlPlane(t *testing.T) {
	bucket := finding.Check{Name: "state bucket", Verdict: finding.Warning}
	found := finding.Check{Name: "control plane", Verdict: finding.OK}
	warning := finding.Check{Name: "control plane", Verdict: finding.Warning}
	if got := withoutAbsentControlPlane([]finding.Check{bucket, warning}); !reflect.DeepEqual(got, []finding.Check{bucket}) {
		t.Errorf("without a control plane, the checks are %v", got)
	}
	if got := withoutAbsentControlPlane([]finding.Check{found, warning}); !reflect.DeepEqual(got, []finding.Check{found, warning}) {
		t.Errorf("with an outdated control plane, the checks are %v", got)
	}
}
