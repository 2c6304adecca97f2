package direct

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/credentials/ec2rolecreds"
	"github.com/aws/aws-sdk-go-v2/feature/ec2/imds"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

func TestTheAccountIsGuessedForTheSameKeyOnly(t *testing.T) {
	dir := t.TempDir()
	guess := func(c aws.Credentials) (string, func(string)) {
		from := aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) { return c, nil })
		return guessAccount(t.Context(), Options{Dir: dir, Config: aws.Config{Credentials: from}})
	}
	_, remember := guess(aws.Credentials{AccessKeyID: "one"})
	remember("111111111111")
	for want, c := range map[string]aws.Credentials{
		"111111111111": {AccessKeyID: "one"}, "": {AccessKeyID: "two"}, "222222222222": {AccessKeyID: "one", AccountID: "222222222222"},
	} {
		if got, _ := guess(c); got != want {
			t.Errorf("%+v: %q, want %q", c, got, want)
		}
	}
}

func TestMissingCredentialsAreReportedWithoutTheMetadataService(t *testing.T) {
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	instance := ec2rolecreds.New(func(o *ec2rolecreds.Options) {
		o.Client = imds.New(imds.Options{Endpoint: server.URL, Retryer: aws.NopRetryer{}})
	})

	for want, from := range map[string]aws.CredentialsProvider{
		"no AWS credentials were found":             aws.NewCredentialsCache(instance),
		"the AWS credentials could not be verified": credentials.NewStaticCredentialsProvider("key", "secret", ""),
	} {
		_, err := Account(t.Context(), aws.Config{Region: "eu-west-1", BaseEndpoint: &server.URL, Credentials: from})
		if err == nil {
			t.Fatal("the credentials were accepted")
		}
		if got := diag.From(err)[0].Summary; got != want {
			t.Errorf("the summary is %q, want %q", got, want)
		}
	}
}
