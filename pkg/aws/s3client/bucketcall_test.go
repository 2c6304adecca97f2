package s3client

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
)

func TestABucketOfTheAccountsNamespaceIsCreatedThere(t *testing.T) {
	for name, want := range map[string]string{"state-111122223333-eu-west-1-an": "account-regional", "state-of-an-app": ""} {
		sent := make(chan string, 1)
		server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { sent <- r.Header.Get("x-amz-bucket-namespace") }))
		t.Cleanup(server.Close)
		client := s3.New(s3.Options{Region: "eu-west-1", BaseEndpoint: &server.URL, UsePathStyle: true, Credentials: aws.AnonymousCredentials{}})

		if err := CreateBucket(t.Context(), client, s3.CreateBucketInput{Bucket: &name}, nil); err != nil {
			t.Fatal(err)
		}

		if got := <-sent; got != want {
			t.Errorf("bucket %s is created in the namespace %q, want %q", name, got, want)
		}
	}
}
