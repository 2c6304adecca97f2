package bridge

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"

	"github.com/aws/aws-sdk-go-v2/aws/arn"
	"github.com/aws/aws-sdk-go-v2/service/ssm"
	"github.com/aws/aws-sdk-go-v2/service/ssm/types"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy/attached"
)

// checkDecryption denies a GetParameter request that would decrypt a SecureString for a role which is denied kms:Decrypt. SSM calls KMS
// on behalf of its caller. Every parameter is treated as one with the key aws/ssm, whose policy allows the whole account, so only an
// explicit deny counts.
func (g *guard) checkDecryption(ctx context.Context, by caller, role attached.Role, read iampolicy.Call, body []byte) (*denial, error) {
	var in struct {
		Name           string
		WithDecryption bool
	}
	if err := json.Unmarshal(body, &in); err != nil || !in.WithDecryption {
		return nil, err
	}
	parameter, err := arn.Parse(read.Resource)
	if err != nil {
		return nil, err
	}
	key := arn.ARN{Partition: parameter.Partition, Service: "kms", Region: parameter.Region, AccountID: by.account, Resource: "key/aws-ssm"}
	decrypt := iampolicy.Call{Action: "kms:Decrypt", Resource: key.String(), Context: maps.Clone(read.Context)}
	decrypt.Context["kms:ViaService"] = []string{"ssm." + parameter.Region + ".amazonaws.com"}
	decrypt.Context["kms:EncryptionContext:PARAMETER_ARN"] = []string{read.Resource}
	decrypt.Context["kms:ResourceAliases"] = []string{"alias/aws/ssm"}
	if d, err := role.Evaluate(decrypt); err != nil || d.Allowed || d.By == nil {
		return nil, err
	}

	cfg := g.roles.in(by.account)
	cfg.Region = parameter.Region
	out, err := ssm.NewFromConfig(cfg).GetParameter(ctx, &ssm.GetParameterInput{Name: &in.Name})
	switch {
	case awscall.Code(err) == "ParameterNotFound":
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("reading the type of parameter %s: %w", in.Name, err)
	case out.Parameter.Type == types.ParameterTypeSecureString:
		return by.denied(decrypt), nil
	}
	return nil, nil
}
