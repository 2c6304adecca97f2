package durable

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"
)

const (
	webTimeout      = 15 * time.Second
	maxResponseBody = 1 << 20
)

// originOf validates a URL and returns its scheme, host and port. Errors never include the URL.
func originOf(address string) (string, error) {
	u, err := url.Parse(address)
	switch {
	case err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "":
		return "", errors.New("it is not an http or https URL")
	case u.User != nil:
		return "", errors.New("it has a user or a password in it, which would be stored")
	}
	return u.Scheme + "://" + strings.ToLower(u.Host), nil
}

// WebClient makes the HTTP requests that send events to callback URLs and probe endpoints. The zero value uses http.DefaultTransport.
type WebClient struct{ Transport http.RoundTripper }

// Do makes one request and returns the status and the first MiB of the response. It does not follow redirects, because only the URL's own
// origin has been authorized. Errors never include the URL.
func (c WebClient) Do(ctx context.Context, method, address string, header http.Header, body io.Reader) (int, []byte, error) {
	ctx, cancel := context.WithTimeout(ctx, webTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, method, address, body)
	if err != nil {
		return 0, nil, errors.New("it is not a valid URL")
	}
	req.Header = header
	transport := c.Transport
	if transport == nil {
		transport = http.DefaultTransport
	}
	resp, err := transport.RoundTrip(req)
	if err != nil {
		return 0, nil, err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(io.LimitReader(resp.Body, maxResponseBody))
	return resp.StatusCode, text, err
}
