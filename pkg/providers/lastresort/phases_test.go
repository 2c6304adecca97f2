package lastresort

import (
	"context"
	"errors"
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/internal/testsupport/scripted"
	"github.com/slipway-cdk/slipway/internal/testsupport/standins/cloudformation"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// emptier is an SDK provider that records its deletes.
type emptier struct {
	provider.Provider
	calls *[]string
	err   error
}

func (e emptier) Delete(_ context.Context, req provider.Request) (provider.Progress, error) {
	if req.DeleteContents {
		*e.calls = append(*e.calls, "DeleteWithContents")
	}
	return provider.Progress{Done: e.err == nil}, e.err
}

func TestOnlyAPreviewsStoreIsEmptiedBeforeItsStackIsDeleted(t *testing.T) {
	const bucket = "AWS::S3::Bucket"
	emptied := []string{"CreateChangeSet", "ExecuteChangeSet", "DeleteWithContents", "DeleteStack"}
	untouched := []string{"CreateChangeSet", "ExecuteChangeSet", "DeleteStack"}
	for _, c := range []struct {
		name, typeName string
		preview, fails bool
		err            error
		want           []string
	}{
		{name: "a preview's bucket", typeName: bucket, preview: true, want: emptied},
		{name: "a preview's repository", typeName: "AWS::ECR::Repository", preview: true, want: emptied},
		{name: "a bucket that is gone", typeName: bucket, preview: true, err: &provider.Error{Kind: provider.KindNotFound}, want: emptied},
		{name: "a role that may not empty it", typeName: bucket, preview: true, err: &provider.Error{Kind: provider.KindAccessDenied}, want: emptied},
		{name: "objects remain", typeName: bucket, preview: true, err: &provider.Error{Kind: provider.KindConflict}, fails: true, want: emptied[:3]},
		{name: "another type of a preview", typeName: "AWS::SQS::Queue", preview: true, want: untouched},
		{name: "a bucket outside of a preview", typeName: bucket, want: untouched},
	} {
		t.Run(c.name, func(t *testing.T) {
			service := cloudformation.New(&scripted.Cloud{Live: map[string]scripted.Resource{}})
			stack := service.Add("own", []byte(`{
				"Resources": {"Resource": {"Type": "`+c.typeName+`", "DeletionPolicy": "Retain", "UpdateReplacePolicy": "Retain"}},
				"Outputs": {"`+refOutput+`": {"Value": {"Ref": "Resource"}}}
			}`), nil)
			var calls []string
			service.Intercept = func(call intercept.Call, do func() error) error {
				calls = append(calls, call.Name)
				return do()
			}
			p := Provider{Connect: func(string, string, bool) Service { return service }}
			id := stack.IDs[logicalID]
			req := provider.Request{
				Type: c.typeName, PhysicalID: id, DeleteContents: c.preview,
				OwnStack: &provider.OwnStack{ID: stack.ID, Ref: id, Reader: emptier{calls: &calls, err: c.err}},
			}
			progress, err := p.Delete(t.Context(), req)
			for err == nil && !progress.Done {
				progress, err = p.Poll(t.Context(), req, *progress.Handle)
			}
			if (err != nil) != c.fails || !slices.Equal(calls, c.want) {
				t.Errorf("got the calls %v and the error %v, want %v and an error = %t", calls, err, c.want, c.fails)
			}
		})
	}
}

func TestAStoppingRunDoesNotWaitForAnEarlierChangeOfTheStack(t *testing.T) {
	service := cloudformation.New(&scripted.Cloud{Live: map[string]scripted.Resource{}})
	stack := service.Add("own", []byte(`{"Resources": {"Resource": {"Type": "AWS::SQS::Queue"}}}`), nil)
	stack.Status = "UPDATE_IN_PROGRESS"
	p := Provider{Connect: func(string, string, bool) Service { return service }}

	_, err := p.Update(t.Context(), provider.Request{Type: "AWS::SQS::Queue", Stop: true, OwnStack: &provider.OwnStack{ID: stack.ID}})
	if failure, _ := errors.AsType[*provider.Error](err); failure == nil || failure.Code != provider.CodeStopped {
		t.Errorf("got %v", err)
	}
}
