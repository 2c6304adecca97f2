//go:build unix && !localonly

package e2e

import (
	"bytes"
	"slices"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeplane"
	"github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// These steps of the upgrade tests destroy the stacks of an earlier release, and check what is retained.

// retainedResourcesStayListed checks that the entries that the old release wrote to retained.json are preserved. Slipway reads that file
// only in order to add to it, so the test adds an entry and then looks for both the old and the new one.
func (u *upgrade) retainedResourcesStayListed() {
	u.withStores(func(states *state.Store, _ runlog.Store) {
		u.check(states.KeepRetained(u.Context(), "retained", fakeaws.Region, []state.Retained{{LogicalID: "Later", PhysicalID: "later"}}))
		file, err := states.Objects.Get(u.Context(), "cdkd/retained/us-east-1/retained.json")
		u.check(err)
		if !bytes.Contains(file.Body, []byte(`"App"`)) || !bytes.Contains(file.Body, []byte(`"Later"`)) {
			u.Errorf("retained.json is %s", file.Body)
		}
	})
}

// stacksAreDestroyed destroys all stacks. It checks that only retained resources remain, and that there is no state, lock or open run.
func (u *upgrade) stacksAreDestroyed(alsoRetained ...string) {
	u.change("destroy partner partner-web --exclusively"+u.inAccount(releases.PartnerAccount), runlog.Counts{Deleted: 3})
	u.wantResource(releases.StagingAccount + " eu-west-1 service " + releases.Password)
	u.destroyService(releases.StagingAccount, "eu-west-1")
	u.run("destroy network web europe planned interrupted --exclusively --yes")
	want := append(slices.Clone(alsoRetained), releasedHome+"retained")
	if u.since("0.4.0") {
		u.run("destroy versioned --yes --delete-retained=false")
		want = append(want, releasedHome+"kept")
	}
	slices.Sort(want)
	if got := u.resources(); !slices.Equal(got, want) {
		u.Errorf("the remaining resources are %q, want %q", got, want)
	}
	if u.cloud != nil {
		u.cloud.With(func(c *fakeaws.Contents) {
			if last := c.CustomRequests[len(c.CustomRequests)-1]; len(c.Streams) > 0 || last.RequestType != "Delete" {
				u.Errorf("the streams %v are left, and the last request for the custom resource is %+v", c.Streams, last)
			}
			for _, later := range c.CustomRequests {
				created := requestsFor(c, later.LogicalResourceID)[0]
				if later == created {
					continue
				}
				if later.StackID != created.StackID || later.PhysicalID != "custom" {
					u.Errorf("the handler got %+v, want the stack ID %s and the physical ID of the release", later, created.StackID)
				}
			}
		})
	}
	u.withStores(func(states *state.Store, log runlog.Store) {
		stacks, err := stackstate.New(states, log).List(u.Context())
		u.check(err)
		if len(stacks) > 0 {
			u.Errorf("the stacks %v are left", stacks)
		}
	})
	u.wantNothingUnfinished()
}

// keptResourcesAreAdopted adopts retained resources, as `slipway bootstrap` does after a control plane was removed.
func (u *upgrade) keptResourcesAreAdopted() {
	u.check(bootstrap.Recall(u.Context(), &state.Store{Objects: u.bucket(fakeplane.StateBucket)}, "retained", fakeaws.Region))
	u.run("deploy retained --yes")
	u.wantResource(releasedHome + "retained")
	u.withStores(func(states *state.Store, _ runlog.Store) {
		if stack, _, err := states.Load(u.Context(), "retained", fakeaws.Region); err != nil || stack.Resources["App"] == nil {
			u.Errorf("the state of the stack is %+v: %v", stack, err)
		}
	})
}
