package nested

import (
	"errors"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/provider"
)

func TestOnlyWhatAStoreFailsAtIsTriedAgain(t *testing.T) {
	if !provider.IsUndecided(passing(errors.New("no answer"))) || provider.IsUndecided(passing(diag.Errorf("refused", "for good"))) {
		t.Fail()
	}
}
