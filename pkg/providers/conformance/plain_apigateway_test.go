//go:build emulators

package conformance

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"

	"github.com/slipway-cdk/slipway/internal/testsupport/emulated"
)

// plainAPIGateway creates the dependencies of the API Gateway cases.
func plainAPIGateway(t *testing.T, cfg aws.Config) map[string]createFunc {
	return map[string]createFunc{"AWS::ApiGateway::ClientCertificate": func(map[string]any) (string, func() error, error) {
		// moto has no client certificates, and accepts any ID for one.
		if emulated.Name() == "moto" {
			return "abc123", func() error { return nil }, nil
		}

		body, err := callAPIGateway(t.Context(), cfg, http.MethodPost, "/clientcertificates", "{}")
		if err != nil {
			return "", nil, err
		}
		var certificate struct {
			ID string `json:"clientCertificateId"`
		}
		if err := json.Unmarshal(body, &certificate); err != nil {
			return "", nil, fmt.Errorf("reading the client certificate: %w", err)
		}

		return certificate.ID, func() error {
			_, err := callAPIGateway(t.Context(), cfg, http.MethodDelete, "/clientcertificates/"+certificate.ID, "")
			return err
		}, nil
	}}
}

// callAPIGateway sends a request to the emulator's API Gateway, and returns the body of the response. The models of package jsonapi have
// only the operations that providers call.
func callAPIGateway(ctx context.Context, cfg aws.Config, method, path, body string) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, method, aws.ToString(cfg.BaseEndpoint)+path, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Content-Type", "application/json")

	credentials, err := cfg.Credentials.Retrieve(ctx)
	if err != nil {
		return nil, err
	}
	digest := fmt.Sprintf("%x", sha256.Sum256([]byte(body)))
	if err := v4.NewSigner().SignHTTP(ctx, credentials, request, digest, "apigateway", cfg.Region, time.Now()); err != nil {
		return nil, err
	}

	response, err := cfg.HTTPClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer func() { _ = response.Body.Close() }()

	out, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode >= http.StatusMultipleChoices {
		err = fmt.Errorf("%s %s: %s: %s", method, path, response.Status, out)
	}
	return out, err
}
