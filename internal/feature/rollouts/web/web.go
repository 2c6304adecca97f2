// Package web makes the HTTP requests of rollouts, to receivers and to what they probe.
package web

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
	patience = 15 * time.Second
	maxBody  = 1 << 20
)

// Origin returns scheme, host and port of a URL that can be asked. An error does not quote it.
func Origin(address string) (string, error) {
	u, err := url.Parse(address)
	switch {
	case err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "":
		return "", errors.New("it is not an http or https URL")
	case u.User != nil:
		return "", errors.New("it has a user or a password in it, which would be stored")
	}
	return u.Scheme + "://" + strings.ToLower(u.Host), nil
}

// Client makes requests; the zero value does so over the network.
type Client struct{ Transport http.RoundTripper }

// Do makes one request, and returns the status and the first MiB of the answer. It follows no redirection: where a rollout may
// turn is decided by the URL. An error does not quote that.
func (c Client) Do(ctx context.Context, method, address string, header http.Header, body io.Reader) (int, []byte, error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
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
	answer, err := transport.RoundTrip(req)
	if err != nil {
		return 0, nil, err
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(io.LimitReader(answer.Body, maxBody))
	return answer.StatusCode, text, err
}
