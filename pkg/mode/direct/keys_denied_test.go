package direct

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/accounts/statebucket"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

func TestTheDescriptorIsNeededOnlyIfAControlPlaneHasStoredAKey(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, `{"__type": "AccessDeniedException"}`, http.StatusBadRequest)
	}))
	defer server.Close()
	objects := &memory.Objects{}
	p := &Plane{
		cfg: aws.Config{BaseEndpoint: &server.URL, Credentials: credentials.NewStaticCredentialsProvider("a", "b", "")}, planeRegion: "eu-west-1",
		bucket: statebucket.NewStore(t.Context(), func(context.Context) (objectstore.Store, statebucket.Found, error) {
			return objects, statebucket.Found{Name: "state", Region: "eu-west-1"}, nil
		}),
	}
	sealer, err := p.sealer(t.Context())
	if keys, ok := sealer.(*secret.SSMKeys); err != nil || !ok || keys.Name != KeysParameter("state") {
		t.Errorf("without a control plane, the sealer is %T, %v", sealer, err)
	}
	if _, err := objects.Put(t.Context(), layout.DigestKey.Key(""), []byte("key"), objectstore.Condition{}); err != nil {
		t.Fatal(err)
	}
	if _, err := p.sealer(t.Context()); err == nil || !strings.Contains(err.Error(), "a control plane has encrypted secrets") {
		t.Errorf("with a control plane's key, the error is %v", err)
	}
}
