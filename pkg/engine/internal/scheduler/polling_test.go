package scheduler

import (
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

func TestPollsAreMostFrequentAroundTheUsualDuration(t *testing.T) {
	usual := resourcetype.UsualDuration("AWS::CloudFront::Distribution", "SETTLE")
	for age, want := range map[time.Duration]time.Duration{
		time.Minute:           12 * time.Second,
		usual:                 2 * time.Second,
		usual + 5*time.Minute: 10 * time.Second,
		time.Hour:             30 * time.Second,
	} {
		if got := PollPause(age, usual, age); got != want {
			t.Errorf("after %s the pause is %s, want %s", age, got, want)
		}
	}
}
