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
	const arn = "arn:aws:iam::" + actual + ":user/ann"
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("X-Amz-Bucket-Region", "eu-west-1")
		fmt.Fprint(w, "<GetCallerIdentityResponse><GetCallerIdentityResult><Account>"+actual+"</Account><Arn>"+arn+"</Arn></GetCallerIdentityResult></GetCallerIdentityResponse>")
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
		caller := &identity{}
		account, bucket, err := caller.findBucket(t.Context(), opts)
		if err != nil || account != want {
			t.Fatalf("the account is %s, %v, want %s", account, err, want)
		}
		if got := caller.await(t.Context(), bucket); got != arn {
			t.Errorf("the caller is %q, want %s", got, arn)
		}
		if _, err := bucket.Found(t.Context()); (err == nil) != (account == actual) {
			t.Errorf("the bucket of %s: %v, want an error only for the wrong guess", account, err)
		}
	}
}
