package admission

import (
	"context"
	"io"
	"testing"

	sdk "github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
)

// lastReport keeps the body of the report that was written last.
type lastReport struct{ body []byte }

func (l *lastReport) PutObject(_ context.Context, in *sdk.PutObjectInput, _ ...func(*sdk.Options)) (_ *sdk.PutObjectOutput, err error) {
	l.body, err = io.ReadAll(in.Body)
	return &sdk.PutObjectOutput{}, err
}

func TestTheReportOfAPlanHasTheNamesOfItsSecurityGroups(t *testing.T) {
	written := &lastReport{}
	plans := []plan.StackView{{Stack: "Data"}, {Stack: "Web", SecurityGroups: map[string]string{"sg-1": "Bastion/Admin"}}}
	req := request.Request{RunID: "1", Admitted: request.Admitted{From: layout.UploadsPrefix + "caller/request.json"}}
	if err := (&Reports{API: written}).Planned(t.Context(), req, plans); err != nil {
		t.Fatal(err)
	}

	report, err := ReadReport("key", written.body)
	if err != nil {
		t.Fatal(err)
	}

	if got := report.Plans[1].SecurityGroups["sg-1"]; got != "Bastion/Admin" {
		t.Errorf("the group is named %q, want Bastion/Admin", got)
	}
}
