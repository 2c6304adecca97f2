package signin

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	"github.com/aws/aws-sdk-go-v2/credentials/processcreds"
	"golang.org/x/sync/singleflight"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/aws/connections"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
)

const (
	// requestMargin is how long credentials should still be valid when they sign a request.
	requestMargin = 5 * time.Minute
	// urlMargin is how long credentials should still be valid when they sign a presigned URL. A custom resource's handler may use its
	// presigned response URL for up to an hour, which is the longest timeout of a custom resource.
	urlMargin = time.Hour
	// renewalPause is the minimum time between attempts to renew credentials that are still valid.
	renewalPause = time.Minute
)

var errNotRenewed = errors.New("the credentials have expired, and their source has no newer ones")

// session caches and renews the credentials of a profile. It replaces the SDK's cache, which hides a failed renewal by continuing to use
// the expired credentials. A session is safe for concurrent use.
type session struct {
	source aws.CredentialsProvider
	// client knows how wrong this machine's clock is.
	client  aws.HTTPClient
	clock   clock.Clock
	profile string
	ended   func(error)

	// accepted becomes true once AWS has accepted a request that was signed with this profile's credentials.
	accepted atomic.Bool
	renewal  singleflight.Group

	mu      sync.Mutex
	current aws.Credentials
	// rejected is true if AWS has reported the current credentials as expired.
	rejected  bool
	attempted time.Time
	// attemptedForURL is when the credentials were last renewed for a presigned URL.
	attemptedForURL time.Time
}

// Retrieve implements aws.CredentialsProvider.
func (s *session) Retrieve(ctx context.Context) (c aws.Credentials, err error) {
	forURL := awscall.IsPresigning(ctx)
	c, ok := s.cached(forURL)
	if !ok {
		c, err = s.renew(ctx)
		if forURL {
			s.mu.Lock()
			s.attemptedForURL = s.clock.Now()
			s.mu.Unlock()
		}
	}
	if used, ok := ctx.Value(signerKey{}).(*signer); ok && err == nil {
		*used = signer{s, c}
	}
	return c, err
}

// cached returns the current credentials, and false if they should be renewed first. Only a renewal for a URL starts the pause for URLs,
// because the first credentials of a credential_process may come from its own cache and be about to expire.
func (s *session) cached(forURL bool) (aws.Credentials, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	margin := requestMargin
	attempted := s.attempted
	if forURL {
		// A new session of one hour is good enough, although it has slightly less than urlMargin left.
		margin = urlMargin - renewalPause
		attempted = s.attemptedForURL
	}
	if s.clock.Now().Sub(attempted) < renewalPause {
		margin = 0
	}
	return s.current, s.validFor(margin)
}

// validFor reports whether the current credentials are valid for longer than d. The caller must hold s.mu.
func (s *session) validFor(d time.Duration) bool {
	return s.current.HasKeys() && !s.rejected && (!s.current.CanExpire || connections.Expiry(s.client, s.current).Sub(s.clock.Now()) > d)
}

// reject marks the given credentials as expired, if they are still the session's current credentials.
func (s *session) reject(c aws.Credentials) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.rejected = s.rejected || sameKeys(c, s.current)
}

func sameKeys(a, b aws.Credentials) bool {
	return a.AccessKeyID == b.AccessKeyID && a.SessionToken == b.SessionToken
}

// renew fetches new credentials. Concurrent callers share one fetch. If the fetch fails, renew returns the current credentials, provided
// that they are still valid.
func (s *session) renew(ctx context.Context) (aws.Credentials, error) {
	done := s.renewal.DoChan("", func() (any, error) { return s.store(s.source.Retrieve(context.WithoutCancel(ctx))) })
	select {
	case result := <-done:
		c, _ := result.Val.(aws.Credentials)
		return c, result.Err
	case <-ctx.Done():
		return aws.Credentials{}, ctx.Err()
	}
}

// store records the result of a renewal, and returns the credentials to use.
func (s *session) store(c aws.Credentials, err error) (aws.Credentials, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.attempted = s.clock.Now()
	if err == nil {
		s.rejected = s.rejected && sameKeys(c, s.current)
		s.current = c
	}
	// Use freshly fetched credentials unless AWS has rejected them. Don't check their expiry time, because this machine's clock may be
	// wrong. If the fetch failed, keep using the old credentials while they are valid.
	if err == nil && !s.rejected || s.validFor(0) {
		return s.current, nil
	}
	if _, ofProcess := errors.AsType[*processcreds.ProviderError](err); ofProcess {
		err = errors.New("the profile's credential_process has failed") // The original error may contain the access keys that the process printed.
	}
	if err != nil && retry.IsErrorRetryables(retry.DefaultRetryables).IsErrorRetryable(err).Bool() {
		return aws.Credentials{}, err
	}
	failure := &Error{profile: s.profile, expired: s.current.HasKeys(), cause: cmp.Or(err, errNotRenewed).Error()}
	if s.ended != nil && s.accepted.Load() {
		s.ended(failure)
	}
	return aws.Credentials{}, failure
}
