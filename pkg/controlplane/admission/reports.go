package admission

import (
	"bytes"
	"cmp"
	"context"
	"fmt"

	"github.com/aws/aws-sdk-go-v2/aws"
	sdk "github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/plan"
)

// Report is the JSON document in which the control plane returns a run's result to the caller. It is stored in S3 at ReportKey.
type Report struct {
	RunID string `json:"runId"`
	// Plans lists the planned changes of each stack, with secrets redacted.
	Plans []plan.StackView `json:"plans,omitempty"`
	// SecurityGroups is where release 0.11.0 has stored that field of each plan, by its position. ReadReport returns it to the plans.
	SecurityGroups map[int]map[string]string `json:"securityGroups,omitempty"`
	// Present has the IDs of the assets that the planned deploy need not upload (see Submission.FindAssets).
	Present []string `json:"present,omitempty"`
	// Unchecked is why the destination of an asset could not be checked, or "".
	Unchecked string `json:"unchecked,omitempty"`
	// Outputs has the stack's outputs after its run.
	Outputs map[string]any `json:"outputs,omitempty"`
	// Failure is the detail of the run's failure, with the values that its header lacks.
	Failure string `json:"failure,omitempty"`
	// Task is the result of a command other than a deploy, such as `slipway state pull` or `slipway state list`.
	Task request.TaskReport `json:"task,omitzero"`
}

// reports describes how a stored Report is versioned: the JSON key that holds the format version, and the newest version that is supported.
var reports = format.Document{Member: "version", Newest: 1}

// ReadReport decodes the JSON document in which the control plane returns a command's result. key is the S3 key from which body was read.
func ReadReport(key string, body []byte) (*Report, error) {
	r := &Report{}
	if err := reports.Decode(key, body, r); err != nil {
		return nil, err
	}

	for i := range r.Plans {
		if names, ok := r.SecurityGroups[i]; ok {
			r.Plans[i].SecurityGroups = names
		}
	}
	return r, nil
}

// ReportAPI is the part of the S3 client that is needed to write a command's result for the caller.
type ReportAPI interface {
	PutObject(context.Context, *sdk.PutObjectInput, ...func(*sdk.Options)) (*sdk.PutObjectOutput, error)
}

// Reports writes the result of each run to S3 under the caller's own prefix, which no other caller can read. It writes nothing for a deploy
// that was started by an upload to an inbox prefix, because such an uploader has no permission to read.
type Reports struct {
	API     ReportAPI
	Bucket  string
	Account string
}

var _ run.Reports = (*Reports)(nil)

// Planned implements run.Reports.
func (r *Reports) Planned(ctx context.Context, req request.Request, views []plan.StackView) error {
	report := Report{RunID: req.RunID, Plans: views, Present: presentAssets(req)}
	for _, a := range req.Assets {
		report.Unchecked = cmp.Or(report.Unchecked, a.Unchecked)
	}
	return r.write(ctx, req, report)
}

// Deployed implements run.Reports.
func (r *Reports) Deployed(ctx context.Context, req request.Request, runID string, outputs map[string]any) error {
	return r.write(ctx, req, Report{RunID: runID, Outputs: outputs})
}

// Failed writes the detail of a run's failure.
func (r *Reports) Failed(ctx context.Context, req request.Request, runID, detail string) error {
	return r.write(ctx, req, Report{RunID: runID, Failure: detail})
}

// Finished writes the result of a command such as `slipway state pull` to S3, as a Report for the caller.
func (r *Reports) Finished(ctx context.Context, req request.Request, report request.TaskReport) error {
	return r.write(ctx, req, Report{RunID: req.RunID, Task: report})
}

func (r *Reports) write(ctx context.Context, req request.Request, report Report) error {
	p, ok := parseUploadKey(req.From)
	if !ok || p.who.Principal == "" {
		return nil
	}
	body, err := reports.Encode(report)
	if err != nil {
		return fmt.Errorf("encoding the report of run %s: %w", report.RunID, err)
	}
	key := ReportKey(p.who.Principal, report.RunID)
	_, err = r.API.PutObject(ctx, &sdk.PutObjectInput{
		Bucket: &r.Bucket, Key: &key, ExpectedBucketOwner: &r.Account, ContentType: aws.String("application/json"), Body: bytes.NewReader(body),
	})
	if err != nil {
		return fmt.Errorf("writing the report of run %s: %w", report.RunID, err)
	}
	return nil
}
