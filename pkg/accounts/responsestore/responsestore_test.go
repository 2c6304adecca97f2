package responsestore

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"

	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/providers/custom"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
)

const (
	regionalBucket = "slipway-responses-111122223333-eu-west-1"
	responseKey    = "custom-resource-responses/a.json"
)

// account is a fake S3 with the state bucket and a response bucket.
type account struct {
	mu      sync.Mutex
	objects map[string]string
	// fails returns the status and the code with which a request to the response bucket fails, or 0.
	fails func(r *http.Request) (int, string)
}

func (a *account) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if status, code := a.fails(r); status != 0 && strings.HasPrefix(r.URL.Path, "/"+regionalBucket) {
		http.Error(w, "<Error><Code>"+code+"</Code></Error>", status)
		return
	}
	body, there := a.objects[r.URL.Path]
	switch {
	case r.URL.Query().Has("versions"):
		fmt.Fprintf(w, "<ListVersionsResult><Version><Key>%s</Key><VersionId>null</VersionId></Version></ListVersionsResult>", responseKey)
	case r.Method == http.MethodPut:
		sent, _ := io.ReadAll(r.Body)
		a.objects[r.URL.Path] = string(sent)
	case r.Method == http.MethodDelete:
		delete(a.objects, r.URL.Path)
	case there:
		fmt.Fprint(w, body)
	default:
		http.Error(w, "<Error><Code>NoSuchKey</Code></Error>", http.StatusNotFound)
	}
}

func (a *account) setFailures(fails func(*http.Request) (int, string)) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.fails = fails
}

func always(status int, code string) func(*http.Request) (int, string) {
	return func(*http.Request) (int, string) { return status, code }
}

// open returns a store whose state bucket is in us-east-1, and the context of a stack in the given region.
func (a *account) open(t *testing.T, region string) (context.Context, Store) {
	a.objects = map[string]string{}
	server := httptest.NewServer(a)
	t.Cleanup(server.Close)
	cfg := aws.Config{BaseEndpoint: &server.URL, Credentials: credentials.NewStaticCredentialsProvider("READER", "b", ""), RetryMaxAttempts: 1}
	home := &custom.Bucket{Client: s3store.NewClient(cfg, "us-east-1"), Name: "state", Owner: "111122223333", Signer: credentials.NewStaticCredentialsProvider("SIGNER", "b", "")}
	ctx := acting.With(t.Context(), acting.Acting{Stack: addrs.StackRef{Account: "444455556666", Region: region, Name: "App"}})
	return ctx, Store{Config: cfg, StateBucket: func(context.Context) (*custom.Bucket, error) { return home, nil }}
}

func TestAHandlerRespondsInItsOwnRegionIfItCan(t *testing.T) {
	signerDenied := func(r *http.Request) (int, string) {
		if strings.Contains(r.Header.Get("Authorization"), "SIGNER") {
			return http.StatusForbidden, "AccessDenied"
		}
		return 0, ""
	}
	for name, c := range map[string]struct {
		region                   string
		fails                    func(*http.Request) (int, string)
		bucket, signedFor, warns string
	}{
		"a second region":           {"eu-west-1", always(0, ""), regionalBucket, "eu-west-1", ""},
		"the state bucket's region": {"us-east-1", always(0, ""), "state", "us-east-1", ""},
		"no response bucket":        {"eu-west-1", always(http.StatusNotFound, "NoSuchBucket"), "state", "us-east-1", "bootstrap --direct --assets=false --region eu-west-1"},
		"the permissions of 0.4.0":  {"eu-west-1", always(http.StatusForbidden, "AccessDenied"), "state", "us-east-1", "s3:GetObject"},
		"a signer that can't write": {"eu-west-1", signerDenied, "state", "us-east-1", ""},
	} {
		t.Run(name, func(t *testing.T) {
			a := &account{fails: c.fails}
			ctx, store := a.open(t, c.region)
			if d := store.CheckRegion(ctx); (d == nil) != (c.warns == "") || d != nil && !strings.Contains(d.Next, c.warns) {
				t.Errorf("the warning is %+v, want %q", d, c.warns)
			}
			url, _, err := store.URL(ctx, responseKey)
			if err != nil || !strings.Contains(url, "/"+c.bucket+"/"+responseKey) || !strings.Contains(url, "SIGNER") || !strings.Contains(url, "%2F"+c.signedFor+"%2Fs3") {
				t.Fatalf("the URL is %s, %v", url, err)
			}
			if _, there, err := store.Get(ctx, responseKey); there || err != nil {
				t.Fatalf("before the response, Get = %t, %v", there, err)
			}
			a.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(http.MethodPut, url, strings.NewReader("done")))
			a.setFailures(always(0, "")) // The response bucket may have been created since the request.
			if body, _, err := store.Get(ctx, responseKey); string(body) != "done" || err != nil {
				t.Fatalf("Get = %q, %v", body, err)
			}
			if err := store.Delete(ctx, responseKey); err != nil {
				t.Fatal(err)
			}
			if _, there, err := store.Get(ctx, responseKey); there || err != nil {
				t.Errorf("after Delete, Get = %t, %v", there, err)
			}
		})
	}
}

func TestAnOutageIsNotTakenForAMissingBucket(t *testing.T) {
	ctx, store := (&account{fails: always(http.StatusInternalServerError, "InternalError")}).open(t, "eu-west-1")
	if url, _, err := store.URL(ctx, responseKey); err == nil {
		t.Errorf("the URL is %s, want an error", url)
	}
	if _, _, err := store.Get(ctx, responseKey); err == nil {
		t.Error("Get reports that there is no response, want an error")
	}
}
