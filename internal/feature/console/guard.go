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

// keys are the token of the link that has not been used, and the key that a browser gets for it. The key is no cookie: that would be sent
// to every other port of this machine.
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

// spend reports whether the token is the unused one, which it then is no more.
func (k *keys) spend(token string) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	if !same(token, k.unused) {
		return false
	}
	k.unused = rand.Text()
	return true
}

func same(a, b string) bool { return subtle.ConstantTimeCompare([]byte(a), []byte(b)) == 1 }

// ServeHTTP refuses other origins, and other names that have been made to lead here.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	h := w.Header()
	h.Set("Cache-Control", "no-store")
	h.Set("Cross-Origin-Opener-Policy", "same-origin")
	h.Set("Cross-Origin-Resource-Policy", "same-origin")
	h.Set("Referrer-Policy", "same-origin")
	h.Set("X-Content-Type-Options", "nosniff")
	host, origin := (&url.URL{Host: r.Host}).Hostname(), r.Header.Get("Origin")
	if host != "127.0.0.1" && host != "localhost" || origin != "" && origin != "http://"+r.Host {
		http.Error(w, "the console accepts requests only from its own page, on 127.0.0.1 or localhost", http.StatusForbidden)
		return
	}
	s.routes.ServeHTTP(w, r)
}

var errStranger = refusal{http.StatusUnauthorized, "This browser is not signed in. Open the last link that `slipway console` printed. Each link works once."}

func (s *Server) enter(_ context.Context, r *http.Request) (any, error) {
	var body struct{ Token string }
	if err := decode(r, &body); err != nil {
		return nil, err
	}
	if !s.keys.spend(body.Token) {
		return nil, errStranger
	}
	if s.options.NextLink != nil {
		s.options.NextLink(s.Link(""))
	}
	return map[string]string{"key": s.keys.session}, nil
}

// plainID is what may be looked for: ids become keys of objects.
var plainID = regexp.MustCompile(`^[\w-]{0,100}$`)

// guarded answers browsers that were let in, and lets them write only with AllowActions.
func (s *Server) guarded(next answer) answer {
	return func(ctx context.Context, r *http.Request) (any, error) {
		switch {
		case !same(r.Header.Get("Authorization"), "Bearer "+s.keys.session):
			return nil, errStranger
		case r.Method != http.MethodGet && !s.options.AllowActions:
			return nil, refusal{http.StatusForbidden, "this console is read-only: start it with --allow-actions"}
		case !plainID.MatchString(r.PathValue("id")):
			return nil, refusal{http.StatusNotFound, "that is not a valid run or rollout ID"}
		}
		return next(ctx, r)
	}
}
