package doctor

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/lambda/types"

	"github.com/slipway-cdk/slipway/pkg/setup/doctor/finding"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// runningCode is a Lambda client whose functions have this archive. It is denied if the archive is "".
type runningCode string

func (c runningCode) GetFunction(context.Context, *lambda.GetFunctionInput, ...func(*lambda.Options)) (*lambda.GetFunctionOutput, error) {
	if c == "" {
		return nil, errors.New("access denied")
	}
	sum := sha256.Sum256([]byte(c))
	return &lambda.GetFunctionOutput{Configuration: &types.FunctionConfiguration{CodeSha256: new(base64.StdEncoding.EncodeToString(sum[:]))}}, nil
}

func TestTheCodeOfTheFunctionsIsCompared(t *testing.T) {
	digest := fmt.Sprintf("%x.zip", sha256.Sum256([]byte("ours")))
	recorded := "control-planes/slipway/" + digest
	for name, c := range map[string]struct {
		key     string
		running runningCode
		want    finding.Verdict
		says    string
	}{
		"it is the archive":        {recorded, "ours", finding.OK, "all 1 functions"},
		"it is other code":         {recorded, "theirs", finding.Failed, "--function-name slipway-planner --s3-bucket code --s3-key " + recorded},
		"the read is denied":       {recorded, "", finding.Warning, "lambda:GetFunction"},
		"0.5.0 has installed them": {digest, "theirs", finding.Warning, "no digest is recorded for slipway-planner"},
	} {
		t.Run(name, func(t *testing.T) {
			x := &checkRun{}
			x.code(t.Context(), c.running, map[string]*state.Resource{
				"Table": {ResourceType: "AWS::DynamoDB::Table"},
				"Planner": {
					ResourceType: "AWS::Lambda::Function", PhysicalID: "slipway-planner",
					Properties: map[string]any{"Code": map[string]any{"S3Bucket": "code", "S3Key": c.key}},
				},
			})
			x.only(t, c.want, c.says)
		})
	}
}
