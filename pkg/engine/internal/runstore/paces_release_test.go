package runstore

import (
	"path/filepath"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// The upgrade tests of the command line can't show this, because the limits have expired when they begin.
func TestTheRateLimitsOfAReleaseStayInForce(t *testing.T) {
	dir := t.TempDir()
	written, err := releases.Unpack("../../../../internal/testsupport/releases/testdata", "0.3.0", releases.ControlPlane, dir)
	if err != nil {
		t.Fatal(err)
	}
	cloud, err := fakeaws.Load(filepath.Join(dir, "aws.json"))
	if err != nil {
		t.Fatal(err)
	}
	shared := SharedPaces{Objects: &memory.Objects{}, Account: fakeaws.Account, Region: fakeaws.Region}
	key := PacesKey(fakeaws.Account)
	cloud.With(func(c *fakeaws.Contents) {
		_, err = shared.Objects.Put(t.Context(), key, c.Buckets["team-state"][key].Body(), objectstore.Condition{})
	})
	if err != nil {
		t.Fatal(err)
	}

	var got map[string]plan.Pace
	shared.Use(t.Context(), written, func(paces map[string]plan.Pace) map[string]plan.Pace {
		got = paces
		return paces
	})
	if !got["AppConfig"].Limited() {
		t.Errorf("the rate limits are %+v, want one for AppConfig", got)
	}
}
