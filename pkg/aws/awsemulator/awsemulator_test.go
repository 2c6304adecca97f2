package awsemulator

import (
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ecr"
	"github.com/aws/smithy-go/middleware"
)

func TestAnEmulatorMustBeOnThisMachine(t *testing.T) {
	for address, want := range map[string]string{
		DefaultURL:                        "127.0.0.1:9297",
		"https://LocalHost:4000/":         "127.0.0.1:4000",
		"https://[::1]:4000":              "[::1]:4000",
		"http://127.0.0.1:4000":           "",
		"https://emulator.example:9297":   "",
		"https://127.0.0.1@example.com:1": "",
		"App":                             "",
	} {
		if e, err := At(address, "home"); e.Host != want || (err == nil) != (want != "") {
			t.Errorf("%s is %q, %v", address, e.Host, err)
		}
	}
}

func TestConfineLeavesNoOtherCredentials(t *testing.T) {
	e := Emulator{Host: "127.0.0.1:1", Dir: t.TempDir()}
	for _, entry := range os.Environ() {
		if name, value, _ := strings.Cut(entry, "="); strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, value) // That restores it after the test.
		}
	}
	for name := range e.Variables() {
		t.Setenv(name, "other")
	}
	ofUser := []string{"AWS_PROFILE", "AWS_ACCESS_KEY_ID", "AWS_WEB_IDENTITY_TOKEN_FILE", "AWS_CONTAINER_CREDENTIALS_FULL_URI", "AWS_ENDPOINT_URL_S3"}
	for _, name := range ofUser {
		t.Setenv(name, "real")
	}
	t.Setenv("AWS_REGION", "eu-west-1")

	removed, err := e.Confine()
	if err != nil {
		t.Fatal(err)
	}

	for _, name := range ofUser {
		if os.Getenv(name) != "" || !slices.Contains(removed, name) {
			t.Errorf("%s is not removed", name)
		}
	}
	if got := os.Getenv("AWS_REGION") + " " + os.Getenv("AWS_ENDPOINT_URL"); got != "eu-west-1 https://127.0.0.1:1" {
		t.Errorf("the region and the endpoint are %s", got)
	}
}

func TestTheGuardStopsOtherHostsAndTheLoginToARegistry(t *testing.T) {
	var requests int
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { requests++ }))
	defer server.Close()
	client := func(emulator string) *ecr.Client {
		return ecr.NewFromConfig(aws.Config{
			Region: "us-east-1", BaseEndpoint: &server.URL, APIOptions: []func(*middleware.Stack) error{Emulator{Host: emulator}.Guard},
		})
	}
	own := client(server.Listener.Addr().String())

	if _, err := client("127.0.0.1:1").DescribeRepositories(t.Context(), nil); err == nil {
		t.Error("a request for another host is sent")
	}
	if _, err := own.GetAuthorizationToken(t.Context(), nil); err == nil || !strings.Contains(err.Error(), "image assets") {
		t.Errorf("the login ends with %v", err)
	}
	if _, err := own.DescribeRepositories(t.Context(), nil); err != nil || requests != 1 {
		t.Errorf("the emulator has received %d requests, and the last one ends with %v", requests, err)
	}
}
