package locate

import (
	"context"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/report/stacklist"
)

// unlistedPlane is a control plane whose list of stacks fails.
type unlistedPlane struct {
	Plane
	err error
}

func (u unlistedPlane) Capabilities() plane.Capabilities {
	return plane.Capabilities{Queries: failingList{err: u.err}}
}

type failingList struct {
	plane.Queries
	err error
}

func (f failingList) Stacks(context.Context) (stacklist.List, error) { return stacklist.List{}, f.err }

func TestASearchEndsOnlyIfTheControlPlaneDoesNotRespond(t *testing.T) {
	for code, wantError := range map[string]bool{codes.Unresponsive: true, "not_allowed": false} {
		book := Addresses{Selector: &Selector{Plane: unlistedPlane{err: diag.Errorf("no list", "").WithCode(code)}}}

		if _, err := book.narrowToListed(t.Context(), Scope{}, "Shop"); (err != nil) != wantError {
			t.Errorf("after %s the search returns %v", code, err)
		}
	}
}
