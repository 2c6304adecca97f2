//go:build unix && !localonly

package e2e

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeplane"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// These steps of the upgrade tests use the formats that release 0.5.0 added.

// marksAreObeyed uses the fields of the state, the sidecar and the journal, and then destroys the stacks that have them.
func (u *upgrade) marksAreObeyed() {
	u.generatedNameIsBalanced()
	u.resourceThatWasDeletedFirstIsRecreated()
	stacks := releases.LongStackName + " replaced"
	if u.mode != releases.Local {
		u.obsoleteJournalIsSkipped()
		u.releasedSubjectCausesAWarning()
		u.rotatedSecretIsSent()
		u.previewSparesARecreatedSecret()
		stacks += " outdated released copied"
	}
	u.run("destroy " + stacks + " --yes")
}

// generatedNameIsBalanced adds a resource to a stack with a long name. By the earlier rule, its name would lack the logical ID.
func (u *upgrade) generatedNameIsBalanced() {
	u.change("deploy "+releases.LongStackName+" --parameters Size=large", runlog.Counts{Created: 1, Unchanged: 1})
	u.run("state pull "+releases.LongStackName, "n-Added-")
}

// resourceThatWasDeletedFirstIsRecreated rolls back a replacement that has kept the physical ID. Without its mark, it looks like an update.
func (u *upgrade) resourceThatWasDeletedFirstIsRecreated() {
	u.change("rollback replaced", runlog.Counts{Replaced: 1})
	u.wantResource(releasedHome + "AWS::Location::PlaceIndex small")
}

// obsoleteJournalIsSkipped expects a rollback to ignore a journal that came back after a later deploy had succeeded.
func (u *upgrade) obsoleteJournalIsSkipped() {
	u.change("rollback outdated", runlog.Counts{})
	u.wantResource(releasedHome + "outdated medium")
}

// releasedSubjectCausesAWarning plans to delete a custom resource that refers to a secret which the old release has orphaned.
func (u *upgrade) releasedSubjectCausesAWarning() {
	want := "the handler of Helper gets a Delete, which may affect " + u.secret("subject").ARN
	code, stdout, stderr := u.try("diff released --parameters Size=large")
	if out := stdout + stderr; code != command.ExitDone || !strings.Contains(out, want) {
		u.Errorf("the diff exited with %d, want the warning %q:\n%s", code, want, out)
	}
}

// rotatedSecretIsSent updates a resource whose dynamic reference has a new value. Only the stored digest shows that the value is new.
func (u *upgrade) rotatedSecretIsSent() {
	u.cloud.With(func(c *fakeaws.Contents) { c.Secrets["source"].Put("second", "rotated") })
	u.change("deploy copied --parameters Size=large", runlog.Counts{Updated: 1})
	if got := u.secret("copy").Value(); got != "rotated" {
		u.Errorf("the copy of the secret is %q, want the rotated value", got)
	}
}

// previewSparesARecreatedSecret destroys a preview with two secrets. One has lost its creation tag, as if somebody had recreated it.
func (u *upgrade) previewSparesARecreatedSecret() {
	u.cloud.With(func(c *fakeaws.Contents) { c.Secrets["recreated"].Tags = nil })
	u.run("destroy --group pr-2 --yes")
	if own, recreated := u.secret("own"), u.secret("recreated"); own != nil || recreated == nil {
		u.Errorf("the preview's own secret is %v and the recreated one is %v, want only the recreated one", own, recreated)
	}
}

// secret returns a secret of the fake AWS, or nil. No command may be running.
func (u *upgrade) secret(name string) (secret *fakeaws.Secret) {
	u.cloud.With(func(c *fakeaws.Contents) { secret = c.Secrets[name] })
	return secret
}

// secretVersionIsRestored reverts the last of a secret's two updates. Its values have 10, 11 and 12 characters.
func (u *upgrade) secretVersionIsRestored() {
	u.run("rollout revert vault --until-approval", "NEEDS APPROVAL")
	u.run("runs watch "+u.approveLatestRollout(), "SUCCEEDED")
	if secret := u.secret("rotated"); len(secret.Value()) != 11 || len(secret.Versions) != 3 {
		u.Errorf("the secret is %+v, want the second of its three versions to be current", secret)
	}
	u.change("destroy rotated", runlog.Counts{Deleted: 1})
}

// postponedPruneHasRun expects the finished rollout to have destroyed the stack that its first step has left for the end.
func (u *upgrade) postponedPruneHasRun() {
	if live := strings.Join(u.resources(), "\n"); strings.Contains(live, " departed ") {
		u.Errorf("the rollout has not pruned the stack departed:\n%s", live)
	}
	u.change("destroy tidy", runlog.Counts{Deleted: 1})
}

// unchangedStackNeededNoExecution checks how the deployment that the old release left open has ended its unchanged stack.
func (u *upgrade) unchangedStackNeededNoExecution() {
	runs, err := u.plane.Engine.Log.ListRuns(u.Context(), runlog.Filter{})
	u.check(err)
	newest := slices.IndexFunc(runs, func(h runlog.Header) bool { return h.Stack.Name == "follower" && h.Command == runlog.CommandDeploy })
	if newest < 0 {
		u.Fatal("the stack follower has no deploy")
	}
	if h := runs[newest]; h.Result != runlog.ResultSucceeded || h.Counts.Unchanged != 1 || h.Execution != "" {
		u.Errorf("the run of the unchanged stack is %+v, want it to succeed without an execution", h)
	}
	u.change("destroy leader follower", runlog.Counts{Deleted: 2})
}

// separateAssetIsPublishedOnce checks the deploy that the old release has only submitted. It then repeats that deploy without the asset's
// source. The mark of the deployed assets saves the run that would look for them.
func (u *upgrade) separateAssetIsPublishedOnce() {
	u.wantResource(releasedHome + "bulky small")
	published, err := u.bucket("assets").Get(u.Context(), "large.txt")
	u.check(err)
	if len(published.Body) != releases.LargeAssetSize {
		u.Errorf("the published asset has %d bytes, want %d", len(published.Body), releases.LargeAssetSize)
	}

	submissions := func() int {
		list, err := u.bucket(fakeplane.UploadsBucket).List(u.Context(), "uploads/"+fakeaws.UserID+"/submissions/", objectstore.Bounds{})
		u.check(err)
		return len(list)
	}
	before := submissions()
	u.check(os.Remove("cdk.out/asset.large.txt"))
	u.change("deploy bulky", runlog.Counts{Unchanged: 1})
	if sent := submissions() - before; sent != 1 {
		u.Errorf("the deploy has sent %d submissions, want one", sent)
	}
	u.change("destroy bulky", runlog.Counts{Deleted: 1})
}

// storedNotificationsAreSent expects the janitor to send the two approval requests that the topic has rejected.
func (u *upgrade) storedNotificationsAreSent() {
	waiting, err := u.plane.Engine.Log.ListRuns(u.Context(), runlog.Filter{Open: true})
	u.check(err)
	u.cloud.With(func(c *fakeaws.Contents) { c.Notifications = nil })
	_, err = u.plane.Janitor(u.Context(), fmt.Appendf(nil, `{"action": %q}`, run.ActionSweep))
	u.check(err)
	var sent string
	u.cloud.With(func(c *fakeaws.Contents) { sent = strings.Join(c.Notifications, "\n") })
	if len(waiting) != 2 || !strings.Contains(sent, waiting[0].RunID) || !strings.Contains(sent, waiting[1].RunID) {
		u.Errorf("the runs %+v wait for approval, and the topic has received:\n%s", waiting, sent)
	}
}
