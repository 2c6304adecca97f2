package requestlog

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
)

// Search finds out whether any request of a context contains one of several texts. It is safe for concurrent use.
type Search struct {
	texts []string
	found atomic.Bool
}

type searchKey struct{}

// SearchFor returns a context whose requests are searched for the texts. It replaces any Search of ctx.
func SearchFor(ctx context.Context, texts ...string) (context.Context, *Search) {
	s := &Search{texts: texts}
	return context.WithValue(ctx, searchKey{}, s), s
}

// Found reports whether the URL or the body of a request has contained one of the texts, literally or percent-encoded.
func (s *Search) Found() bool { return s.found.Load() }

// Inspect shows a request to the Search of its context, if there is one. It then reads the whole body, and replaces it with a copy.
func Inspect(r *http.Request) error {
	s, _ := r.Context().Value(searchKey{}).(*Search)
	if s == nil || len(s.texts) == 0 {
		return nil
	}

	s.look(r.URL.RequestURI())
	if r.Body == nil || r.Body == http.NoBody {
		return nil
	}

	defer r.Body.Close()
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return fmt.Errorf("reading the body of a request: %w", err)
	}
	r.Body = io.NopCloser(bytes.NewReader(body))
	s.look(string(body))
	return nil
}

func (s *Search) look(content string) {
	decoded, _ := url.QueryUnescape(content) // Content that is not percent-encoded is searched as it is.
	for _, text := range s.texts {
		if strings.Contains(content, text) || strings.Contains(decoded, text) {
			s.found.Store(true)
		}
	}
}
