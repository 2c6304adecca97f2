//go:build unix && !localonly

package e2e

import (
	"encoding/json"
	"errors"
	"log/slog"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/sfn"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeplane"
	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/controlplane/trigger"
	"github.com/slipway-cdk/slipway/pkg/controlplane/upload"
	"github.com/slipway-cdk/slipway/pkg/controlplane/upload/uploadtest"
	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/lib/cachedir"
	"github.com/slipway-cdk/slipway/pkg/mode/remote"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	stores "github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// These are the steps of TestUpgradeWithControlPlane that the other modes do not have.

func (u *upgrade) largeEventIsReadable() {
	events, err := u.plane.Engine.Log.Events(u.Context(), releases.LargeEventRun, "")
	u.check(err)
	if len(events) != 1 || events[0].Message != strings.Repeat("x", releases.LargeEventSize) {
		u.Errorf("the event that is too large for DynamoDB was not returned in full; there are %d events", len(events))
	}
}

// uploadsAreReadable decodes the documents that callers and the control plane have exchanged.
func (u *upgrade) uploadsAreReadable() {
	var described string
	u.cloud.With(func(c *fakeaws.Contents) { described = c.Parameters["/slipway/control-plane"].Value })
	d, err := descriptor.Parse([]byte(described))
	u.check(err)
	u.wantSameJSON("the descriptor", []byte(described), d)

	uploads := u.bucket(fakeplane.UploadsBucket)
	objects, err := uploads.List(u.Context(), "uploads/", objectstore.Bounds{})
	u.check(err)
	for _, info := range objects {
		var document any
		switch path.Base(path.Dir(info.Key)) {
		case "submissions":
			document = &admission.Submission{}
		case "rollouts":
			document = &spec.Message{}
		default:
			continue
		}
		object, err := uploads.Get(u.Context(), info.Key)
		u.check(err)
		u.check(json.Unmarshal(object.Body, document))
		u.wantSameJSON(info.Key, object.Body, document)
	}

	// A user of a control plane gets plans and outputs from the report file of each run. Check that the old release's reports can still be
	// read that way.
	caller := remote.Connect(fakeplane.Config(u.cloud), d, fakeaws.UserID)
	network := addrs.StackRef{Account: fakeaws.Account, Region: fakeaws.Region, Name: "network"}
	runs, err := u.plane.Engine.Log.ListRuns(u.Context(), runlog.Filter{})
	u.check(err)
	reportsFirstDeploy := func(h runlog.Header) bool {
		plans, _ := caller.PlanViews(u.Context(), h.RunID) // Many runs have no such report.
		return len(plans) >= 5 && slices.ContainsFunc(plans, func(p plan.StackView) bool { return p.Stack == network.Name })
	}
	slices.Reverse(runs)
	if !slices.ContainsFunc(runs, reportsFirstDeploy) {
		u.Error("no report has the plans of the five stacks that were deployed first")
	}

	head, err := u.plane.Engine.Log.Head(u.Context(), network)
	u.check(err)
	if outputs, err := caller.Outputs(u.Context(), head); err != nil || outputs["Id"] == nil {
		u.Errorf("the reported outputs of the stack network are %v: %v", outputs, err)
	}
}

// openRunsFinish checks that the current control plane code finishes the Step Functions executions that the old release started. They are a
// deploy, a second deploy that is waiting for the lock, and a migration from CloudFormation. Since 0.5.0, there are also a
// deployment with an unchanged stack, and a deploy that has not been admitted yet. Since 0.6.0, a deploy has stored its moves, and has not applied them.
// Since 0.8.0, one more deploy and the rollback of a failed one wait for handlers. Since 0.9.0, a deploy waits for its caller's
// earlier ones, and another for an unfinished stream. Since 0.10.0, a rollback of two deploys and a deploy that releases tables wait for
// handlers, and a state command has not applied its change. Since 0.11.0, the run of a rollout's rejection is not closed yet.
func (u *upgrade) openRunsFinish() {
	open, err := u.plane.Engine.Log.ListRuns(u.Context(), runlog.Filter{Open: true})
	u.check(err)
	open = slices.DeleteFunc(open, func(h runlog.Header) bool { return h.Waiting != nil }) // Skip the runs that are waiting for approval.

	want := 6 // Each of the three commands has one top-level run and one run for its stack.
	if u.since("0.4.0") {
		want-- // The waiting deploy has no run for its stack yet.
	}
	if u.since("0.5.0") {
		want += 4 // One more command deploys two stacks, and the one that is not admitted has only its top-level run.
	}
	if u.since("0.6.0") {
		want++ // The deploy with moves has only its top-level run.
	}
	if u.since("0.8.0") {
		want += 4
	}
	if u.since("0.9.0") {
		want += 2
	}
	if u.since("0.10.0") {
		want += 6 // The rollback also has the run of a nested stack.
	}
	if u.since("0.11.0") {
		want++
	}
	if len(open) != want {
		u.Fatalf("%d runs are open, want %d: %+v", len(open), want, open)
	}
	unadmitted := slices.IndexFunc(open, func(h runlog.Header) bool {
		_, err := u.plane.Engine.Request(u.Context(), h.Root)
		return errors.Is(err, objectstore.ErrNotFound)
	})

	u.check(u.plane.Resume(u.Context()))
	for i, h := range open {
		if i == unadmitted && !u.since("0.9.0") {
			u.refused("runs watch "+h.RunID, "the command line is too old")
			u.run("deploy bulky --yes") // Its caller repeats it with the new one.
			continue
		}
		rollsBack := func(r runlog.Header) bool {
			return r.Stack.Name == "reverting" && (r.RunID == h.RunID || r.Root == h.RunID)
		}
		if slices.ContainsFunc(open, rollsBack) {
			u.refused("runs watch "+h.RunID, "rolling back reverting")
			continue
		}
		if h.Command == audit.RolloutStep {
			u.refused("runs watch "+h.RunID, "rejected")
			continue
		}
		if u.since("0.9.0") && u.queuedForLock(h) {
			u.refused("runs watch "+h.RunID, "has changed since its plan was shown")
			continue
		}
		u.run("runs watch " + h.RunID)
	}
	if u.since("0.9.0") {
		u.waitingUpdateWasSent()
	}
	// The stack needs a password, which the test does not pass again. It must come from the encrypted copy that the old release stored.
	u.interruptedStackIsComplete()
	u.cloud.With(func(c *fakeaws.Contents) {
		if len(c.Stacks) > 0 {
			u.Errorf("CloudFormation still has the stacks %v", c.Stacks)
		}
	})
	// The migrated stacks keep the AWS::StackId that they had in CloudFormation.
	u.change("deploy interrupted migrated migrating"+releasedPassword, runlog.Counts{Unchanged: 8})
}

// olderInboxUploadIsSkipped sends an S3 event for an upload to the inbox (the S3 prefix where each uploaded assembly starts a deploy).
// According to the event's sequencer, the upload is older than the one that the old release deployed, so it must be skipped.
func (u *upgrade) olderInboxUploadIsSkipped() {
	if h := u.notifyInbox("01"); h.Result != runlog.ResultPartial {
		u.Errorf("the run of an older upload ended as %s: %v", h.Result, h.Diagnostics)
	}
}

// uploadedImagesArePublished checks that a container image can be published from the old release's uploads, without an image builder. It
// empties the registry and publishes the image twice: first from the archive in the inbox, and then from the layers that the caller
// uploaded.
func (u *upgrade) uploadedImagesArePublished() {
	registry := filepath.Join(u.dir, "registry")
	u.check(os.RemoveAll(registry))
	h := u.notifyInbox("FF")
	if h.Result != runlog.ResultSucceeded {
		u.Errorf("the run of a newer upload ended as %s: %v", h.Result, h.Diagnostics)
	}
	if u.since("0.7.0") {
		u.inboxRunHasItsOrigin(h)
	}
	u.imageIsPublished(registry)
	u.wantResource(releasedHome + "packaged from-inbox")

	u.check(os.RemoveAll(registry))
	u.run("publish-assets packaged")
	u.imageIsPublished(registry)
}

// notifyInbox simulates the S3 event for the cloud assembly archive that the old release uploaded. It passes the event to the Lambda
// function that starts a deploy for each upload. It returns the status of that deploy once it has finished.
func (u *upgrade) notifyInbox(sequencer string) runlog.Header {
	var event trigger.Event
	event.Detail.Bucket.Name, event.Detail.Object.Key, event.Detail.Object.Sequencer = fakeplane.UploadsBucket, releases.InboxKey, sequencer
	payload, err := json.Marshal(event)
	u.check(err)
	cfg := fakeplane.Config(u.cloud)
	started, err := (&trigger.Trigger{
		Objects: stores.NewClient(cfg, ""), Executions: sfn.NewFromConfig(cfg), Notices: u.plane.Engine.Objects, Clock: u.clock, Logger: slog.New(slog.DiscardHandler),
		Bucket: fakeplane.UploadsBucket, Account: fakeaws.Account, Machine: fakeplane.RunMachine,
	}).Handle(u.Context(), payload)
	u.check(err)
	time.Sleep(time.Minute) // The test runs in virtual time, so this returns at once.
	h, err := u.plane.Engine.Log.Header(u.Context(), started.RunID)
	u.check(err)
	return h
}

// interruptedUploadResumes recreates the multipart upload that the old release began, and expects only the second part to be sent.
func (u *upgrade) interruptedUploadResumes() {
	bucket, key, owner := &uploadtest.Bucket{}, new(releases.UploadKey), new(fakeaws.Account)
	begun, err := bucket.CreateMultipartUpload(u.Context(), &s3.CreateMultipartUploadInput{Key: key, ExpectedBucketOwner: owner})
	u.check(err)
	_, err = bucket.UploadPart(u.Context(), &s3.UploadPartInput{
		Key: key, ExpectedBucketOwner: owner, UploadId: begun.UploadId, PartNumber: new(int32(1)),
		Body: strings.NewReader(releases.UploadBody[:releases.UploadPartSize]),
	})
	u.check(err)
	if u.since("0.5.0") {
		bucket.Fail = func(call, _ string) error {
			if call == "ListParts" {
				u.Error("the upload lists its parts, although the old release has recorded them")
			}
			return nil
		}
	}
	client := &upload.Client{
		API: bucket, Bucket: fakeplane.UploadsBucket, Owner: *owner, Notes: filepath.Join(cachedir.Path(), "uploads"), PartSize: releases.UploadPartSize,
	}
	body := strings.NewReader(releases.UploadBody)
	outcome, err := client.File(u.Context(), *key, body, body.Size(), releases.UploadDigest(), nil)
	u.check(err)
	if stored, _ := bucket.Body(*key); string(stored) != releases.UploadBody || outcome.Sent != body.Size()-releases.UploadPartSize {
		u.Errorf("the upload sent %d bytes and stored %q", outcome.Sent, stored)
	}
}
