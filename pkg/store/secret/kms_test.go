package secret_test

import (
	"context"
	"errors"
	"io"
	"net/http"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/kms"
	"github.com/aws/smithy-go"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

type failingKMS struct{ err error }

func (f failingKMS) GenerateDataKey(context.Context, *kms.GenerateDataKeyInput, ...func(*kms.Options)) (*kms.GenerateDataKeyOutput, error) {
	return nil, f.err
}

func (f failingKMS) Decrypt(context.Context, *kms.DecryptInput, ...func(*kms.Options)) (*kms.DecryptOutput, error) {
	return nil, f.err
}

func TestNetworkAndServerErrorsOfKMSAreTransient(t *testing.T) {
	response := func(status int, code string) error {
		return &smithyhttp.ResponseError{
			Response: &smithyhttp.Response{Response: &http.Response{StatusCode: status}}, Err: &smithy.GenericAPIError{Code: code},
		}
	}
	for cause, want := range map[error]bool{
		io.ErrUnexpectedEOF:                    true,
		response(500, "KMSInternalException"):  true,
		response(400, "AccessDeniedException"): false,
	} {
		sealer := &secret.KMS{Client: failingKMS{cause}}
		_, sealing := sealer.Seal(t.Context(), nil, "test")
		_, opening := sealer.Open(t.Context(), []byte{0, 0}, "test")
		for _, err := range []error{sealing, opening} {
			if got := errors.Is(err, secret.ErrUnavailable); got != want || !errors.Is(err, cause) {
				t.Errorf("%q is ErrUnavailable: %t, want %t and the cause %q", err, got, want, cause)
			}
		}
	}
}
