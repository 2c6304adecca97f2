package direct

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/accounts/statebucket"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

func TestAStackCannotKeepItsAssetStorageBesideAnOlderControlPlane(t *testing.T) {
	for _, c := range []struct {
		bucket   string
		protocol int
		refused  bool
	}{{"state", descriptor.NamedExecutions, true}, {"other", descriptor.NamedExecutions, false}, {"state", descriptor.KeptAssets, false}} {
		value, err := json.Marshal(descriptor.Descriptor{
			Version: descriptor.Version, StateBucket: c.bucket, Protocol: c.protocol, Release: "0.6.0", Table: "runs",
			StateMachine:  "arn:aws:states:eu-west-1:111111111111:stateMachine:slipway-run",
			UploadsBucket: "uploads", Region: "eu-west-1", Account: "111111111111", VaultKey: "key", Janitor: "janitor",
		})
		if err != nil {
			t.Fatal(err)
		}
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprintf(w, `{"Parameter": {"Value": %q}}`, value)
		}))
		t.Cleanup(server.Close)
		p := &Plane{
			cfg: aws.Config{BaseEndpoint: &server.URL, Credentials: credentials.NewStaticCredentialsProvider("a", "b", "")}, planeRegion: "eu-west-1",
			bucket: statebucket.NewStore(t.Context(), func(context.Context) (objectstore.Store, statebucket.Found, error) {
				return &memory.Objects{}, statebucket.Found{Name: "state", Region: "eu-west-1"}, nil
			}),
		}
		err = p.refuseOlderControlPlane(t.Context())
		if (err != nil) != c.refused || (c.refused && diag.From(err)[0].Code != "control_plane_outdated") {
			t.Errorf("with %+v, the error is %v", c, err)
		}
	}
}
