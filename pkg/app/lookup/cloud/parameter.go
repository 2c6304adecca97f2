package cloud

import (
	"context"
	"errors"

	"github.com/aws/aws-sdk-go-v2/service/ssm"
	"github.com/aws/aws-sdk-go-v2/service/ssm/types"

	"github.com/slipway-cdk/slipway/pkg/app/lookup"
)

type parameterQuery struct {
	ParameterName string `json:"parameterName"`
}

// SecureStringError reports that the requested parameter is a SecureString.
type SecureStringError struct{ Name string }

// Error implements error.
func (e *SecureStringError) Error() string {
	return "SSM parameter " + e.Name + " is a SecureString, and a lookup's result is written into cdk.context.json and the template"
}

// Next returns advice on how to fix the error.
func (e *SecureStringError) Next() string {
	return "Use a dynamic reference, SecretValue.ssmSecure or {{resolve:ssm-secure:…}}: the deploy resolves it and writes it down nowhere."
}

// parameter implements the ssm lookup (StringParameter.valueFromLookup). It returns the value as a string, comma-separated for a
// StringList. Looking up a SecureString is an error. The CDK CLI returns the ciphertext instead, which an app can't use.
func parameter(ctx context.Context, in *environment, q lookup.Query) (any, error) {
	var query parameterQuery
	if err := decode(q, &query); err != nil {
		return nil, err
	}
	out, err := ssm.NewFromConfig(in.cfg).GetParameter(ctx, &ssm.GetParameterInput{Name: &query.ParameterName})
	var none *types.ParameterNotFound
	var version *types.ParameterVersionNotFound
	switch {
	case errors.As(err, &none), errors.As(err, &version):
		return nil, &NotFoundError{What: "SSM parameter " + query.ParameterName}
	case err != nil:
		return nil, wrapCallError("ssm:GetParameter", err)
	case out.Parameter == nil || out.Parameter.Value == nil:
		return nil, &NotFoundError{What: "value of SSM parameter " + query.ParameterName}
	case out.Parameter.Type == types.ParameterTypeSecureString:
		return nil, &SecureStringError{Name: query.ParameterName}
	}
	return *out.Parameter.Value, nil
}
