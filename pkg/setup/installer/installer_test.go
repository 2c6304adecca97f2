package installer

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// recordingHost keeps the messages of an installation. Any question panics.
type recordingHost struct {
	Host
	said strings.Builder
}

func (h *recordingHost) Notice(format string, args ...any) {
	fmt.Fprintf(&h.said, format+"\n", args...)
}

func (h *recordingHost) Diagnostics(list diag.Diagnostics) {
	for _, d := range list {
		h.Notice("%s: %s. %s", d.Summary, d.Detail, d.Next)
	}
}

func (*recordingHost) StacksOfRun(_ runlog.Header, children []runlog.Header) []string {
	return collections.Map(children, func(h runlog.Header) string { return h.Stack.Name })
}

// testInstallation returns an installation of the default control plane in the account of the fake AWS, and its messages.
func testInstallation(opts Options) (*Installation, *strings.Builder) {
	host := &recordingHost{}
	opts.Plane = descriptor.DefaultName
	target := Target{Config: aws.Config{Region: fakeaws.Region}, Clock: clock.Real{}, Account: fakeaws.Account}
	return newInstallation(host, target, opts), &host.said
}

// served returns the configuration of AWS clients whose requests a handler serves.
func served(t *testing.T, handler http.HandlerFunc) aws.Config {
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return aws.Config{Region: fakeaws.Region, BaseEndpoint: &server.URL, Credentials: aws.AnonymousCredentials{}}
}

func TestAnInstallationLeavesItsOptionsUnchanged(t *testing.T) {
	given := map[string]string{RolePathParameter: "/platform/"}
	in, _ := testInstallation(Options{Parameters: given})

	if err := in.readBefore(t.Context(), nil); err != nil {
		t.Fatal(err)
	}

	if in.parameter(roleNamesParameter) == "" {
		t.Errorf("the installation has not chosen %s", roleNamesParameter)
	}
	if len(given) != 1 {
		t.Errorf("the parameters of the options are now %v", given)
	}
}
