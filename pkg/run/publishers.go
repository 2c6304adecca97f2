package run

import (
	"context"

	"github.com/slipway-cdk/slipway/internal/core/assettrust"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/run/request"
)

// publishers returns what judges whose assets a stack may use, or nil where nothing is uploaded. It is the publisher of uploads, so that
// no engine can record publishers without judging them. The released interface UploadPublisher can't gain the method.
func (e *Engine) publishers() assettrust.Judge {
	judge, _ := e.Uploads.(assettrust.Judge)
	return judge
}

// judgeAssetsOnly judges the assets of a deployment that plans no stack. It adds to the results of the earlier checks, unless those have failed.
func (e *Engine) judgeAssetsOnly(ctx context.Context, req *request.Request, diags diag.Diagnostics, err error) (diag.Diagnostics, error) {
	if err != nil || diags.HasErrors() {
		return diags, err
	}
	more, err := e.planner().JudgeAssets(ctx, req, nil)
	return append(diags, more...), err
}
