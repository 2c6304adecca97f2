package executor

import (
	"errors"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

func TestAFailureTellsWhatTheServiceHasSaid(t *testing.T) {
	for _, c := range []struct {
		err  provider.Error
		want string
	}{
		{provider.Error{Message: "said", Err: errors.New("wrapped")}, "said"}, {provider.Error{Err: errors.New("wrapped")}, "wrapped"}, {provider.Error{}, ""},
	} {
		if got := failed(runlog.Op{}, &c.err); got.Status != runlog.OpFailed || got.Error.Message != c.want {
			t.Errorf("%+v", got)
		}
	}
}
