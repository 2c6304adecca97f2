package doctor

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"

	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
)

func TestAControlPlaneThatSAMHasInstalledIsNotSentToBootstrap(t *testing.T) {
	for status, want := range map[int]string{
		http.StatusNotFound:  "`sam deploy --parameter-overrides ConcurrencyLimit=0 AccountConcurrency=10`",
		http.StatusForbidden: "`slipway bootstrap --parameter ConcurrencyLimit=0`",
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if strings.Contains(r.URL.Path, "account-settings") {
				fmt.Fprint(w, `{"AccountLimit": {"UnreservedConcurrentExecutions": 10}}`)
				return
			}
			w.WriteHeader(status)
			fmt.Fprintf(w, "<Error><Code>%s</Code></Error>", map[int]string{http.StatusNotFound: "NoSuchKey", http.StatusForbidden: "AccessDenied"}[status])
		}))
		defer server.Close()
		x := &checkRun{Patient: Patient{Plane: "slipway", Config: aws.Config{
			Region: "eu-west-1", BaseEndpoint: &server.URL, Credentials: credentials.NewStaticCredentialsProvider("AKIAEXAMPLE", "secret", ""),
		}}}
		d := descriptor.Descriptor{Account: planeAccount, Region: "eu-west-1", StateBucket: "states", AccountConcurrency: 1000}
		x.byOtherTool = x.lacksState(t.Context(), d)
		x.concurrency(t.Context(), d)
		if !strings.Contains(x.checks[0].Next, want) {
			t.Errorf("if the read of the state returns %d, the check is %+v, want the advice %s", status, x.checks[0], want)
		}
	}
}
