package image

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/remote/transport"

	"github.com/slipway-cdk/slipway/pkg/lib/activity"
	"github.com/slipway-cdk/slipway/pkg/lib/backoff"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
)

// Place is the destination of an image.
type Place struct {
	Account, Region string
	Repository, Tag string
}

// Registry keeps images. Implementations must be safe for concurrent use.
type Registry interface {
	// Has reports whether the destination already has an image with the given tag.
	Has(ctx context.Context, at Place) (bool, error)
	// Push stores an image under the destination's tag. After a failure, some layers may be stored, but the tag is not. Existing layers are
	// not sent again, so an interrupted push resumes at the layer where it stopped.
	Push(ctx context.Context, at Place, i *Image) error
}

// Remote accesses registries through the OCI distribution protocol. Each layer is streamed in one request, because ECR does not accept
// chunked uploads (https://github.com/aws/containers-roadmap/issues/2831).
type Remote struct {
	// Find returns the repository for a place and the credentials for its registry.
	Find func(ctx context.Context, at Place) (name.Repository, authn.Authenticator, error)
	// Transport sends the requests. Nil selects the default transport.
	Transport http.RoundTripper
	// Slots is an optional semaphore. The channel's capacity is the maximum number of concurrent pushes.
	Slots chan struct{}
	// Retry is the backoff for failed requests. By default, throttling, server errors and broken connections are retried for over a minute.
	Retry *remote.Backoff
}

var _ Registry = Remote{}

func (r Remote) open(ctx context.Context, at Place) (name.Tag, []remote.Option, error) {
	repository, auth, err := r.Find(ctx, at)
	if err != nil {
		return name.Tag{}, nil, fmt.Errorf("finding the registry of account %s in %s: %w", at.Account, at.Region, err)
	}
	options := []remote.Option{remote.WithContext(ctx), remote.WithAuth(auth), remote.WithUserAgent("slipway")}
	if r.Transport != nil {
		options = append(options, remote.WithTransport(r.Transport))
	}
	if r.Retry != nil {
		options = append(options, remote.WithRetryBackoff(*r.Retry))
	}
	return repository.Tag(at.Tag), options, nil
}

// logIn logs a builder in to the destination's registry, if a password is available.
func (r Remote) logIn(ctx context.Context, at Place, b *Builder) {
	repository, auth, err := r.Find(ctx, at)
	if err != nil {
		return // the push of the image will report the same error later
	}
	if given, err := authn.Authorization(ctx, auth); err == nil && given.Password != "" {
		b.logIn(ctx, repository.RegistryStr(), given.Username, given.Password)
	}
}

// Has implements Registry.
func (r Remote) Has(ctx context.Context, at Place) (bool, error) {
	digest, err := r.Digest(ctx, at)
	return digest != "", err
}

// Digest returns the digest of the manifest that has the destination's tag, or "" if none has it.
func (r Remote) Digest(ctx context.Context, at Place) (string, error) {
	tag, options, err := r.open(ctx, at)
	if err != nil {
		return "", err
	}
	var found *v1.Descriptor
	err = r.persist(ctx, func() (err error) {
		found, err = remote.Head(tag, options...)
		return err
	})
	if httpErr, ok := errors.AsType[*transport.Error](err); ok && httpErr.StatusCode == http.StatusNotFound {
		return "", nil
	}
	if err != nil {
		return "", registryError(ctx, at, err)
	}
	return found.Digest.String(), nil
}

// Push implements Registry.
func (r Remote) Push(ctx context.Context, at Place, i *Image) error {
	if r.Transport == nil {
		r.Transport = remote.DefaultTransport
	}
	r.Transport = &countingTransport{next: r.Transport, total: i.Size(), sent: activity.Sent(ctx)}
	tag, options, err := r.open(ctx, at)
	if err != nil {
		return err
	}
	if r.Slots != nil {
		select {
		case r.Slots <- struct{}{}:
			defer func() { <-r.Slots }()
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	if err = r.persist(ctx, func() error { return write(ctx, tag, i, options) }); err == nil {
		return nil
	}
	if ctx.Err() == nil {
		// The push may have failed only because another process has just pushed the same tag to a repository with immutable tags. If the
		// tag exists now, treat the push as successful.
		if _, absent := remote.Head(tag, options...); absent == nil {
			return nil
		}
	}
	return registryError(ctx, at, err)
}

// persist repeats a call while the registry is busy, unless the caller has chosen a backoff. The library tries each request three times in
// about four seconds, and Docker retries a push for 50 (maxUploadAttempts in moby). A longer backoff of the library would delay a cancellation,
// because its pauses ignore the context.
func (r Remote) persist(ctx context.Context, call func() error) error {
	if r.Retry != nil {
		return call()
	}
	return backoff.Policy{First: 2 * time.Second, Max: 15 * time.Second, Attempts: 7}.Retry(ctx, clock.Real{}, isTransient, call)
}

// isTransient reports whether a registry has throttled a request, responded with a server error, or broken the connection.
func isTransient(err error) bool {
	if response, ok := errors.AsType[*transport.Error](err); ok {
		return response.StatusCode == http.StatusTooManyRequests || response.Temporary()
	}
	if connection, ok := errors.AsType[*net.OpError](err); ok {
		return slices.Contains([]string{"read", "write", "readfrom"}, connection.Op)
	}
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
}

// countingTransport reports the progress of a push. Layers that the registry already has are not sent, so a push may end below its total.
type countingTransport struct {
	next  http.RoundTripper
	total int64
	sent  func(done, total int64)

	mu   sync.Mutex
	done int64
}

// RoundTrip implements http.RoundTripper.
func (t *countingTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Method == http.MethodPatch && r.Body != nil && r.Body != http.NoBody {
		r = r.WithContext(r.Context())
		r.Body = activity.Count(r.Body, func(n int64) {
			t.mu.Lock()
			defer t.mu.Unlock()
			t.done = min(t.done+n, t.total)
			t.sent(t.done, t.total)
		})
	}
	return t.next.RoundTrip(r)
}

// write pushes an image. The images for several platforms are pushed by their digests, and then their index gets the tag.
func write(ctx context.Context, ref name.Reference, i *Image, options []remote.Option) error {
	if len(i.platforms) == 0 {
		from, err := i.v1Image(ctx)
		if err != nil {
			return err
		}
		return remote.Write(ref, from, options...)
	}
	for _, p := range i.platforms {
		if err := write(ctx, ref.Context().Digest(Digest(p.Manifest)), p, options); err != nil {
			return err
		}
	}
	return remote.Put(ref, core{image: i}, options...)
}

// registryError converts an error from a registry to an error for the user.
func registryError(ctx context.Context, at Place, err error) error {
	var httpErr *transport.Error
	var wrong *WrongDigest
	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return ctx.Err()
	case errors.As(err, &wrong):
		return wrong
	case !errors.As(err, &httpErr):
		return fmt.Errorf("the registry of account %s in %s: %w", at.Account, at.Region, err)
	}
	d := diag.Diagnostic{
		Severity: diag.Error, Code: codes.RegistryError,
		Summary: fmt.Sprintf("the registry of account %s in %s refuses image %s:%s", at.Account, at.Region, at.Repository, at.Tag),
		Detail:  clip(httpErr.Error()),
	}
	has := func(codes ...transport.ErrorCode) bool {
		return slices.ContainsFunc(httpErr.Errors, func(e transport.Diagnostic) bool { return slices.Contains(codes, e.Code) })
	}
	switch {
	case has(transport.NameUnknownErrorCode) || httpErr.StatusCode == http.StatusNotFound:
		d.Code = codes.AssetStorageNotFound
		d = d.WithNext("Create the repository ", at.Repository, ". ",
			diag.Slipway("onboard").Flags("--assets-only"), " and `cdk bootstrap` create the one that CDK apps use by default.")
	case httpErr.StatusCode == http.StatusUnauthorized || httpErr.StatusCode == http.StatusForbidden:
		d.Next = "The publishing role needs ecr:GetAuthorizationToken, and on the repository ecr:BatchGetImage, BatchCheckLayerAvailability, InitiateLayerUpload, UploadLayerPart, CompleteLayerUpload and PutImage."
	default:
		d.Next = "Deploy again: the layers that are there are not sent again."
	}
	return diag.Diagnostics{d}
}
