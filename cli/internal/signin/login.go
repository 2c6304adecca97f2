package signin

import (
	"context"
	"os"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials/logincreds"
	sdk "github.com/aws/aws-sdk-go-v2/service/signin"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
)

// loginLifetime is how long the credentials of `aws login` last
// (https://docs.aws.amazon.com/cli/latest/userguide/cli-configure-sign-in.html).
const loginLifetime = 15 * time.Minute

// loginProvider returns a replacement for the SDK's provider of `aws login`, or nil if the credentials come from elsewhere. The SDK has no
// option to give its own provider the configured endpoint and the shared HTTP client.
func (l *loader) loginProvider(credentials aws.CredentialsProvider) *logincreds.Provider {
	if !aws.IsCredentialsProvider(credentials, (*logincreds.Provider)(nil)) {
		return nil
	}
	name := l.sourceProfile().LoginSession
	path, _ := logincreds.StandardCachedTokenFilepath(name, os.Getenv("AWS_LOGIN_CACHE_DIRECTORY")) // The SDK has already found this path.
	return logincreds.New(sdk.NewFromConfig(l.settings), path, func(o *logincreds.Options) {
		o.RestrictPermissions = l.settings.RestrictFilePermissions != aws.RestrictFilePermissionsUnrestricted
	})
}

// loginSource renews the credentials of `aws login` for a session, which never calls it concurrently.
//
// The SDK's provider returns the credentials in its cache file until their last second, unless an aws.CredentialsCache tells it that they
// are stale. So each renewal goes through a cache of its own.
type loginSource struct {
	provider *logincreds.Provider
	// last is what Retrieve has returned last.
	last aws.Credentials
}

// Retrieve implements aws.CredentialsProvider. It takes the credentials in the cache file if they are new and last long enough, because
// another process may have refreshed them. Otherwise it refreshes them.
func (s *loginSource) Retrieve(ctx context.Context) (aws.Credentials, error) {
	watched := &watchedLogin{Provider: s.provider}
	cache := aws.NewCredentialsCache(watched)
	c, err := cache.Retrieve(ctx)
	if err != nil {
		return c, err
	}
	margin := requestMargin
	if awscall.IsPresigning(ctx) {
		margin = loginLifetime - renewalPause
	}
	known := sameKeys(c, s.last)
	if known || time.Until(c.Expires) < margin {
		cache.InvalidateCredentials(c)
		_, _ = cache.Retrieve(ctx) // The cache hides most failures, so the result is taken from the provider.
		if watched.err == nil {
			c = watched.credentials
		} else if known {
			return aws.Credentials{}, watched.err
		}
	}
	s.last = c
	return c, nil
}

// watchedLogin keeps the latest result of a provider.
type watchedLogin struct {
	*logincreds.Provider
	credentials aws.Credentials
	err         error
}

// Retrieve implements aws.CredentialsProvider.
func (w *watchedLogin) Retrieve(ctx context.Context) (aws.Credentials, error) {
	w.credentials, w.err = w.Provider.Retrieve(ctx)
	return w.credentials, w.err
}
