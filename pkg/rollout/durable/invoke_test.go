package durable

import (
	"testing"
	"testing/synctest"

	"github.com/aws/smithy-go"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
)

func TestOnlyARejectedInvocationIsRepeated(t *testing.T) {
	for _, c := range []struct {
		code     string
		times    int
		accepted bool
	}{
		{"CodeArtifactUserPendingException", 10, true},
		{"CodeArtifactUserPendingException", 1000, false},
		{"TooManyRequestsException", 1000, true},
		{"ServiceException", 1, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			calls := 0
			err := untilAccepted(t.Context(), clock.Real{}, func() error {
				if calls++; calls > c.times {
					return nil
				}
				return &smithy.GenericAPIError{Code: c.code}
			})
			if (err == nil) != c.accepted {
				t.Errorf("%+v: got %v after %d calls", c, err, calls)
			}
		})
	}
}
