package doctor

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"

	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
)

// asCaller responds as AWS does to credentials that have only the caller policy.
func asCaller(w http.ResponseWriter, r *http.Request) {
	switch target := r.Header.Get("X-Amz-Target"); {
	case strings.HasSuffix(target, ".GetParameter"):
		value, _ := json.Marshal(descriptor.Descriptor{
			Version: 1, Protocol: descriptor.Protocol, Release: "1.0.0", Account: planeAccount, Region: "eu-west-1", StateBucket: "cdkd-state-" + planeAccount, Table: "runs",
			UploadsBucket: "uploads", StateMachine: "arn:aws:states:eu-west-1:" + planeAccount + ":stateMachine:slipway-run", AccountConcurrency: 1000,
		})
		fmt.Fprintf(w, `{"Parameter": {"Value": %q}}`, value)
	case strings.HasSuffix(target, ".Query"):
		fmt.Fprint(w, `{"Items": []}`)
	case r.FormValue("Action") == "GetCallerIdentity":
		fmt.Fprintf(w, `<GetCallerIdentityResponse><GetCallerIdentityResult><Account>%[1]s</Account><UserId>AROAWEB:ann</UserId>
			<Arn>arn:aws:sts::%[1]s:assumed-role/web/ann</Arn></GetCallerIdentityResult></GetCallerIdentityResponse>`, planeAccount)
	default:
		w.WriteHeader(http.StatusForbidden)
	}
}

func TestACorrectCallerPassesAndIsNotSentToTheStateBucket(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(asCaller))
	defer server.Close()
	checks := Examine(t.Context(), Patient{Plane: "slipway", Release: "1.0.0", Config: aws.Config{
		Region: "eu-west-1", BaseEndpoint: &server.URL, Credentials: credentials.NewStaticCredentialsProvider("AKIAEXAMPLE", "secret", ""),
	}})
	wantChecks(t, checks, "ok assumed-role/web/ann", "ok is closed to these credentials", "ok slipway-run", "ok 1.0.0", "unknown could not be simulated",
		"ok the runs can be listed", "unknown the control plane could not check its roles", "unknown Callers need no access to the state bucket")
}
