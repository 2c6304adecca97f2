//go:build !localonly

package command

import (
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/setup/doctor"
)

func TestDirectNeedsNoControlPlane(t *testing.T) {
	bucket := doctor.Check{Name: "state bucket", Verdict: doctor.Warning}
	found := doctor.Check{Name: "control plane", Verdict: doctor.OK}
	warning := doctor.Check{Name: "control plane", Verdict: doctor.Warning}
	if got := withoutAbsentControlPlane([]doctor.Check{bucket, warning}); !slices.Equal(got, []doctor.Check{bucket}) {
		t.Errorf("without a control plane, the checks are %v", got)
	}
	if got := withoutAbsentControlPlane([]doctor.Check{found, warning}); !slices.Equal(got, []doctor.Check{found, warning}) {
		t.Errorf("with an outdated control plane, the checks are %v", got)
	}
}
