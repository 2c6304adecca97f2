package storage

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
)

func TestOnlyAnEndpointWithoutECRGetsAssetStorageWithoutARepository(t *testing.T) {
	for status, wantWarning := range map[int]bool{http.StatusNotImplemented: true, http.StatusBadRequest: false} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Header.Get("X-Amz-Target") == "" {
				existing{}.ServeHTTP(w, r)
				return
			}
			http.Error(w, `{"__type": "InternalFailure"}`, status)
		}))
		t.Cleanup(server.Close)
		cfg := aws.Config{BaseEndpoint: &server.URL, Credentials: credentials.NewStaticCredentialsProvider("a", "b", "")}
		warned := false
		_, _, err := Assets{Account: "111122223333", Region: "eu-west-1", Objects: &memory.Objects{}}.Prepare(t.Context(), cfg, func(p *Plan) error {
			warned = warned || (strings.HasPrefix(p.Resource, "repository") && len(p.Manual) == 1)
			_, err := p.Apply(t.Context())
			return err
		})
		if warned != wantWarning || (err == nil) != wantWarning {
			t.Errorf("if ECR responds with %d, got %v and a warning: %v; want only a warning: %v", status, err, warned, wantWarning)
		}
	}
}
