package console

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"net/http"
	"net/url"
	"regexp"
	"sync"
)

// keys holds the console's two secrets. The field unused is the token of the current sign-in link. A browser exchanges that token for the
// session key, which is in the field session. The session key is not kept in a cookie, because a browser would also send a cookie to
// servers on other ports of this machine.
type keys struct {
	session string

	mu     sync.Mutex
	unused string
}

func newKeys() *keys { return &keys{session: rand.Text(), unused: rand.Text()} }

func (k *keys) token() string {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.unused
}

// redeem reports whether token is the current sign-in token. If it is, redeem generates a new token, so that each token works only once.
func (k *keys) redeem(token string) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	if !same(token, k.unused) {
		return false
	}
	k.unused = rand.Text()
	return true
}

func same(a, b string) bool { return subtle.ConstantTimeCompare([]byte(a), []byte(b)) == 1 }

// ServeHTTP implements http.Handler. It rejects cross-origin requests. To prevent DNS rebinding, it also rejects requests whose Host
// header is not local.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	h := w.Header()
	h.Set("Cache-Control", "no-store")
	h.Set("Cross-Origin-Opener-Policy", "same-origin")
	h.Set("Cross-Origin-Resource-Policy", "same-origin")
	h.Set("Referrer-Policy", "same-origin")
	h.Set("X-Content-Type-Options", "nosniff")
	host := (&url.URL{Host: r.Host}).Hostname()
	origin := r.Header.Get("Origin")
	if host != "127.0.0.1" && host != "localhost" || origin != "" && origin != "http://"+r.Host {
		http.Error(w, "the console accepts requests only from its own page, on 127.0.0.1 or localhost", http.StatusForbidden)
		return
	}
	s.routes.ServeHTTP(w, r)
}

var errNotSignedIn = clientError{http.StatusUnauthorized, "This browser is not signed in. Open the last link that `slipway console` printed. Each link works once."}

func (s *Server) signIn(_ context.Context, r *http.Request) (any, error) {
	var body struct{ Token string }
	if err := decode(r, &body); err != nil {
		return nil, err
	}
	if !s.keys.redeem(body.Token) {
		return nil, errNotSignedIn
	}
	if s.options.NextLink != nil {
		s.options.NextLink(s.Link(""))
	}
	return map[string]string{"key": s.keys.session}, nil
}

// plainID matches the IDs that a request may contain. The allowed characters are restricted because the IDs become part of S3 object keys.
var plainID = regexp.MustCompile(`^[\w-]{0,100}$`)

// guarded wraps a handler with checks that the browser is signed in and that the ID in the request is valid. It allows methods other than
// GET only if AllowActions is set.
func (s *Server) guarded(next jsonHandler) jsonHandler {
	return func(ctx context.Context, r *http.Request) (any, error) {
		switch {
		case !same(r.Header.Get("Authorization"), "Bearer "+s.keys.session):
			return nil, errNotSignedIn
		case r.Method != http.MethodGet && !s.options.AllowActions:
			return nil, clientError{http.StatusForbidden, "this console is read-only: start it with --allow-actions"}
		case !plainID.MatchString(r.PathValue("id")):
			return nil, clientError{http.StatusNotFound, "that is not a valid run or rollout ID"}
		}
		return next(ctx, r)
	}
}
