package remote

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestAFollowerOutwaitsHalfAnHourOffline(t *testing.T) {
	offline := &smithyhttp.RequestSendError{Err: errors.New("network is unreachable")}
	for outage, want := range map[time.Duration]error{29 * time.Minute: nil, 32 * time.Minute: offline} {
		synctest.Test(t, func(t *testing.T) {
			var said []string
			back := time.Now().Add(outage)
			log := callerLog{plane: &Plane{Clock: clock.Real{}, notice: func(message diag.Text) { said = append(said, message.Plain) }}}
			log.Store = intercept.RunLog(func(_ intercept.Call, do func(runlog.Store) error) error {
				if time.Now().Before(back) {
					return offline
				}
				return do(&memory.RunLog{})
			})
			if _, err := log.Events(t.Context(), "run", ""); !errors.Is(err, want) || len(said) != 1 || !strings.Contains(said[0], "offline") {
				t.Errorf("after %s offline, got %v and the notices %q, want %v and one notice", outage, err, said, want)
			}
		})
	}
}
