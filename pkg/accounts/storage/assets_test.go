package storage

import (
	"errors"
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
		err := eachAssetPlan(t, cfg, func(p *Plan) error {
			warned = warned || (strings.HasPrefix(p.Resource, "repository") && len(p.Manual) == 1)
			_, err := p.Apply(t.Context())
			return err
		})
		if warned != wantWarning || (err == nil) != wantWarning {
			t.Errorf("if ECR responds with %d, got %v and a warning: %v; want only a warning: %v", status, err, warned, wantWarning)
		}
	}
}

func TestOnlyANewAssetBucketGetsARuleForIncompleteUploads(t *testing.T) {
	const others = "<L><Rule><ID>mine</ID></Rule></L>"
	for name, c := range map[string]struct {
		isNew                bool
		before, after, warns string
	}{
		"a new bucket":                      {true, "", "<DaysAfterInitiation>7<", ""},
		"an existing bucket":                {false, "", "", ""},
		"somebody else has just created it": {true, others, others, ""},
		"a role that lacks the actions":     {true, "denied", "denied", "s3:GetLifecycleConfiguration"},
	} {
		t.Run(name, func(t *testing.T) {
			bucket := existing{"lifecycle": c.before}
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				switch {
				case r.Header.Get("X-Amz-Target") != "":
					w.WriteHeader(http.StatusNotImplemented)
				case r.Method == http.MethodHead && c.isNew:
					w.WriteHeader(http.StatusNotFound)
				default:
					bucket.ServeHTTP(w, r)
				}
			}))
			defer server.Close()
			cfg := aws.Config{BaseEndpoint: &server.URL, Credentials: credentials.NewStaticCredentialsProvider("a", "b", "")}
			warned := ""
			err := eachAssetPlan(t, cfg, func(p *Plan) error {
				warnings, err := p.Apply(t.Context())
				for _, d := range warnings {
					warned += d.Summary
				}
				return err
			})
			if err != nil || !strings.Contains(warned, c.warns) || (warned == "") != (c.warns == "") {
				t.Errorf("got %v and the warning %q, want %q", err, warned, c.warns)
			}
			if got := bucket["lifecycle"]; !strings.Contains(got, c.after) || (got == "") != (c.after == "") {
				t.Errorf("the lifecycle is %q, want %q", got, c.after)
			}
		})
	}
}

func eachAssetPlan(t *testing.T, cfg aws.Config, apply func(*Plan) error) error {
	t.Helper()

	found, err := Assets{Account: "111122223333", Region: "eu-west-1", Objects: &memory.Objects{}}.Plan(t.Context(), cfg)
	for _, p := range found.Plans {
		err = errors.Join(err, apply(p))
	}

	return err
}
