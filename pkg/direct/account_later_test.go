package direct

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
)

func TestAGuessedAccountIsUsedOnlyOnceItIsVerified(t *testing.T) {
	const actual = "111111111111"
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("X-Amz-Bucket-Region", "eu-west-1")
		fmt.Fprint(w, "<GetCallerIdentityResponse><GetCallerIdentityResult><Account>"+actual+"</Account></GetCallerIdentityResult></GetCallerIdentityResponse>")
	}))
	defer server.Close()
	opts := Options{Dir: t.TempDir(), VerifyLater: true, Config: aws.Config{Region: "eu-west-1", BaseEndpoint: &server.URL}}
	opts.Bucket.Bucket = "state"
	opts.Config.Credentials = aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) {
		return aws.Credentials{AccessKeyID: "AKIAEXAMPLE", SecretAccessKey: "test"}, nil
	})
	_, remember := guessAccount(t.Context(), opts)
	remember("222222222222")
	for _, want := range []string{"222222222222", actual} {
		account, bucket, err := findBucket(t.Context(), opts)
		if err != nil || account != want {
			t.Fatalf("the account is %s, %v, want %s", account, err, want)
		}
		if _, err := bucket.Found(t.Context()); (err == nil) != (account == actual) {
			t.Errorf("the bucket of %s: %v, want an error only for the wrong guess", account, err)
		}
	}
}
