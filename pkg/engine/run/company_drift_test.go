package run_test

import (
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/controlplane/schedule"
)

func TestAScheduledCheckSkipsTheSavedTags(t *testing.T) {
	inCompany(t, 1000, guardedBy(byOps), func(c *company) {
		drifted := func() int {
			time.Sleep(24 * time.Hour) // The clock is simulated.
			checks := must(schedule.Drift(c.Context(), c.engine, account))(c)
			return c.succeeds(checks[0]).Counts.Drifted
		}
		template := resources(object{"A": topic(object{"DisplayName": "a"})})
		c.succeeds(c.requestDeploy(admin, "web", template))
		rec, etag, err := c.engine.States.Load(c.Context(), "web", region)
		if err != nil {
			t.Fatal(err)
		}
		rec.Resources["A"].SetBaseline(object{"DisplayName": "a"}, true, nil) // The scripted provider returns no baseline.
		must(c.engine.States.Save(c.Context(), rec, etag))(c)

		for id, r := range c.cloud.Live {
			r.Properties = object{"DisplayName": "a", "Tags": []any{object{"Key": "LastScanned", "Value": "today"}}}
			c.cloud.Live[id] = r
		}
		if n := drifted(); n != 1 {
			t.Fatalf("%d resources have drifted without a list, want 1", n)
		}

		template["Metadata"] = object{"slipway:ignoreTags": []any{"LastScanned"}}
		c.succeeds(c.requestDeploy(admin, "web", template))
		if n := drifted(); n != 0 {
			t.Errorf("%d resources have drifted despite the list", n)
		}
	})
}
