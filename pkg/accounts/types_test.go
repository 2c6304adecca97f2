package accounts

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
)

func TestATypeIsLookedUpInTheAccountsRegistry(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.FormValue("Action") != "DescribeType" || r.FormValue("Type") != "RESOURCE" {
			t.Errorf("it asks %v", r.Form)
		}
		if name := r.FormValue("TypeName"); name == "LIVE" || name == "DEPRECATED" {
			fmt.Fprintf(w, "<R><DescribeTypeResult><Schema>{}</Schema><DeprecatedStatus>%s</DeprecatedStatus></DescribeTypeResult></R>", name)
		} else {
			http.Error(w, "<ErrorResponse><Error><Code>"+name+"</Code></Error></ErrorResponse>", http.StatusBadRequest)
		}
	}))
	defer server.Close()
	f := facts{&Accounts{Own: "111122223333", Base: aws.Config{
		BaseEndpoint: &server.URL, Credentials: credentials.NewStaticCredentialsProvider("id", "secret", ""),
	}}}
	for response, want := range map[string]string{"LIVE": "{}", "DEPRECATED": "", "TypeNotFoundException": "", "AccessDenied": ""} {
		got, err := f.TypeSchema(t.Context(), "111122223333", "eu-west-1", response)
		if string(got) != want || (err != nil) != (response == "AccessDenied") {
			t.Errorf("%s: got %q, %v; want %q, and an error only for AccessDenied", response, got, err, want)
		}
	}
}

func TestAThrottledRegistryIsAskedAgain(t *testing.T) {
	var requests atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if requests.Add(1) < 5 {
			http.Error(w, "<ErrorResponse><Error><Code>Throttling</Code></Error></ErrorResponse>", http.StatusBadRequest)
			return
		}
		fmt.Fprint(w, "<R><DescribeTypeResult><Schema>{}</Schema></DescribeTypeResult></R>")
	}))
	defer server.Close()
	f := facts{&Accounts{Own: "111122223333", Clock: clock.Scaled{}, Base: aws.Config{
		BaseEndpoint: &server.URL, Credentials: credentials.NewStaticCredentialsProvider("id", "secret", ""), RetryMaxAttempts: 1,
	}}}
	if got, err := f.TypeSchema(t.Context(), "111122223333", "eu-west-1", "AWS::SQS::Queue"); string(got) != "{}" || err != nil {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestOnlyTypeNotFoundMeansThatARegionLacksAType(t *testing.T) {
	var requests atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		if code := r.FormValue("TypeName"); code != "NoSchema" {
			http.Error(w, "<ErrorResponse><Error><Code>"+code+"</Code></Error></ErrorResponse>", http.StatusBadRequest)
			return
		}
		fmt.Fprint(w, "<R><DescribeTypeResult></DescribeTypeResult></R>")
	}))
	defer server.Close()
	f := facts{&Accounts{Own: "111122223333", Base: aws.Config{
		BaseEndpoint: &server.URL, Credentials: credentials.NewStaticCredentialsProvider("id", "secret", ""), RetryMaxAttempts: 3,
	}}}

	for response, want := range map[string]bool{"TypeNotFoundException": true, "NoSchema": false, "AccessDenied": false, "Throttling": false} {
		if got, _ := f.LacksType(t.Context(), "111122223333", "eu-west-1", response); got != want {
			t.Errorf("%s: got %t", response, got)
		}
		if n := requests.Swap(0); n != 1 {
			t.Errorf("%s: the lookup takes %d requests", response, n)
		}
	}
}
