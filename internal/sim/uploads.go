package sim

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/engine/execution"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/wiring"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// This file simulates how users deploy through a control plane (Slipway's deploy service). A user uploads a request, called a submission,
// to S3. The production code then checks the submission and turns it into a run.

const (
	uploadsBucket = "uploads"
	requester     = "AROADEVELOPERS:ann"
	approver      = "AROAOPERATORS:olivia"
	// bystander is another session of the requester's role. Its runs always need an approval, and nobody reviews them.
	bystander = "AROADEVELOPERS:bob"
)

// putPolicy stores an admission policy that allows everything. If the simulation uses approvals, the policy requires an approval first.
func (w *world) putPolicy() {
	all := []string{"*"}
	rule := admission.Rule{
		Principals: []string{requester}, Inboxes: all, Stacks: all, Accounts: all, Options: all,
		Commands: []string{"deploy", "destroy", "rollback"},
	}
	unreviewed := rule
	unreviewed.Principals = []string{bystander}
	unreviewed.Inboxes = nil
	unreviewed.Approval = &admission.Approval{By: all, Expires: approvalTimeout.String()}
	if w.approvals.required {
		rule.Approval = unreviewed.Approval
	}

	policy := encodeJSON(admission.Policy{Version: 1, Rules: []admission.Rule{rule, unreviewed}, Freezes: w.freezes.entries()})
	must(w.objects.Put(context.Background(), layout.PolicyKey, []byte(policy), objectstore.Condition{}))
}

// submissionOf builds the request that a user would upload in order to run a command, such as a deploy. If the command needs a cloud
// assembly, submissionOf first uploads that assembly.
func (w *world) submissionOf(caller, id string, o order) admission.Submission {
	sub := admission.NewSubmission(id, o.command)
	sub.Of = o.of
	sub.Options = o.options
	sub.PlanRun = o.planRun
	for _, s := range o.stacks {
		sub.Stacks = append(sub.Stacks, admission.Stack{
			ID: s.env.artifactID(s.name), Name: s.name, Account: s.env.account, Region: s.env.region, DependsOn: s.dependenciesAmong(o.stacks),
		})
	}
	if !(run.Submission{Command: o.command, Of: o.of}).Deploys() {
		return sub
	}
	files := w.synthesize(o.stacks)
	sub.Assembly = files.addIndex()
	w.uploads.Store(admission.ArchiveKey(caller, sub.Assembly), files.archive())
	if values := w.parameters(o); len(values) > 0 {
		sub.Sealed = seal([]byte(encodeJSON(values)), admission.SubmissionKey(caller, id))
	}
	return sub
}

// upload stores a user's request (a submission) in the fake uploads bucket. It then starts the Step Functions execution that processes the
// request, and reports whether that has started.
func (w *world) upload(p *process, caller string, sub admission.Submission) bool {
	x := execution.Upload{RunID: sub.RunID, Command: sub.Command, Upload: execution.UploadRef{Key: admission.SubmissionKey(caller, sub.RunID)}}
	w.uploads.Store(x.Upload.Key, must(sub.Encode()))
	return p.run(func() error {
		return stepFunctions{w.executionHost, p}.Start(context.Background(), x.Name(), must(x.Input()))
	})
}

// uploadsOf returns a function that connects the engine in a simulated Lambda function to the fake bucket to which users upload requests.
func (w *world) uploadsOf(p *process) func(*run.Engine) wiring.Uploads {
	return func(e *run.Engine) wiring.Uploads {
		api := uploadsAPI{p, w}
		reports := &admission.Reports{API: api, Bucket: uploadsBucket, Account: account}
		admitter := &admission.Desk{Engine: e, Bucket: api, Name: uploadsBucket, Account: account, Region: region, Reports: reports}
		return wiring.Uploads{Admitter: admitter, Reports: reports, Publisher: assets{p, w}}
	}
}

// uploadsAPI is one process's client for the uploads bucket.
type uploadsAPI struct {
	p *process
	w *world
}

// HeadObject implements upload.ObjectAPI.
func (u uploadsAPI) HeadObject(ctx context.Context, in *s3.HeadObjectInput, _ ...func(*s3.Options)) (out *s3.HeadObjectOutput, err error) {
	err = u.p.call(reads, "uploads.head", *in.Key, storeFaults, func() error {
		out, err = u.w.uploads.HeadObject(ctx, in)
		return err
	})
	return orZero(out, err)
}

// GetObject implements upload.ObjectAPI.
func (u uploadsAPI) GetObject(ctx context.Context, in *s3.GetObjectInput, _ ...func(*s3.Options)) (out *s3.GetObjectOutput, err error) {
	err = u.p.call(reads, "uploads.get", *in.Key, storeFaults, func() error {
		out, err = u.w.uploads.GetObject(ctx, in)
		return err
	})
	return orZero(out, err)
}

// PutObject implements admission.ReportAPI.
func (u uploadsAPI) PutObject(ctx context.Context, in *s3.PutObjectInput, _ ...func(*s3.Options)) (out *s3.PutObjectOutput, err error) {
	err = u.p.call(writes, "uploads.put", *in.Key, storeFaults, func() error {
		out, err = u.w.uploads.PutObject(ctx, in)
		report, _ := u.w.uploads.Body(*in.Key)
		u.w.checkForSecrets(*in.Key, report)
		return err
	})
	return orZero(out, err)
}
