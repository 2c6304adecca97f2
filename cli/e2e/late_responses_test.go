//go:build !localonly

package e2e

import (
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeplane"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
)

func TestALateResponseOfACustomResourceIsDeleted(t *testing.T) {
	old := layout.Response.Key("0b1c7f0e-6d0a-5c3e-9f55-0d7d1f6f3a10")
	recent := layout.Response.Key("7a2e41c9-03b8-5d16-8c4f-5e9b2a60d7f3")
	for name, c := range map[string]struct{ find, remove, says string }{
		"gc":    {"gc --runs --direct", "gc --runs --delete --yes --direct", "1 custom resource response"},
		"scrub": {"scrub --all --dry-run --direct", "scrub --all --yes --direct", "late responses of custom resources"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSharedStorage(t, defaultStorage)
			s.run(command.ExitDone, "deploy --yes --direct")
			s.cloud.With(func(c *fakeaws.Contents) {
				c.Buckets[fakeplane.StateBucket][old] = fakeaws.Object{Text: "secret", Modified: time.Now().AddDate(0, 0, -3).UTC()}
				c.Buckets[fakeplane.StateBucket][recent] = fakeaws.NewObject([]byte("secret"))
			})
			exists := func(key string) (found bool) {
				s.cloud.With(func(c *fakeaws.Contents) { _, found = c.Buckets[fakeplane.StateBucket][key] })
				return found
			}
			s.run(command.ExitDone, c.find).Has(c.says)
			if !exists(old) {
				t.Errorf("%s has deleted the response", c.find)
			}
			s.run(command.ExitDone, c.remove).Has(c.says)
			if exists(old) || !exists(recent) {
				t.Errorf("the old response exists: %t, and the recent one: %t; want only the recent one", exists(old), exists(recent))
			}
		})
	}
}
