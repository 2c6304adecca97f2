package doctor

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/setup/doctor/finding"
)

type hookList struct {
	names []string
	err   error
}

func (l hookList) Hooks(context.Context) ([]string, error) { return l.names, l.err }

func TestDoctorListsHooksAndDoesNotFailIfThatIsDenied(t *testing.T) {
	x := &checkRun{}
	for _, list := range []hookList{{}, {names: []string{"A::B::C"}}, {err: errors.New("AccessDenied")}} {
		x.hooks(t.Context(), list)
	}
	if len(x.checks) != 2 || x.checks[0].Verdict != finding.Warning || !strings.Contains(x.checks[0].Detail, "A::B::C") || x.checks[1].Verdict != finding.Unknown {
		t.Errorf("got %+v, want a warning with the Hook and an unknown verdict", x.checks)
	}
}
