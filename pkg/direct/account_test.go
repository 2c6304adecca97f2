package direct

import (
	"context"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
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
