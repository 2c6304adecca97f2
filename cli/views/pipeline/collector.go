package pipeline

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"time"
)

// sendTimeout is OpenTelemetry's default for an export.
const sendTimeout = 10 * time.Second

// Collector is an endpoint that receives traces by OTLP over HTTP. Its URL and headers may contain API keys, so errors never quote them.
type Collector struct {
	url     *url.URL
	headers http.Header
}

// NewCollector parses a URL, whose path defaults to /v1/traces, and headers in the format of OTEL_EXPORTER_OTLP_HEADERS.
func NewCollector(address, headers string) (*Collector, error) {
	u, err := url.Parse(address)
	if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
		return nil, errors.New("it is not an http:// or https:// URL")
	}
	u.Path = cmp.Or(strings.TrimSuffix(u.Path, "/"), "/v1/traces")
	c := &Collector{url: u, headers: http.Header{"Content-Type": {"application/json"}}}
	for pair := range strings.SplitSeq(headers, ",") {
		if strings.TrimSpace(pair) == "" {
			continue
		}
		name, value, found := strings.Cut(pair, "=")
		name = strings.TrimSpace(name)
		if value, err = url.PathUnescape(strings.TrimSpace(value)); !found || err != nil || !headerName.MatchString(name) || strings.ContainsAny(value, "\r\n") {
			return nil, errors.New("its headers are not NAME=VALUE,NAME=VALUE")
		}
		c.headers.Set(name, value)
	}
	return c, nil
}

var headerName = regexp.MustCompile(`^[\w.-]+$`)

// Send posts a trace. It does not follow redirects, which could leak the headers to another host.
func (c *Collector) Send(ctx context.Context, trace []byte) error {
	ctx, cancel := context.WithTimeout(ctx, sendTimeout)
	defer cancel()
	client := &http.Client{CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	req := &http.Request{Method: http.MethodPost, URL: c.url, Header: c.headers, Body: io.NopCloser(bytes.NewReader(trace)), ContentLength: int64(len(trace))}
	resp, err := client.Do(req.WithContext(ctx))
	if err != nil {
		return fmt.Errorf("%s: %w", c.url.Host, errors.Unwrap(err))
	}
	defer resp.Body.Close()
	if resp.StatusCode/100 != 2 {
		return fmt.Errorf("%s responded with status %d", c.url.Host, resp.StatusCode)
	}
	var answer struct {
		PartialSuccess struct{ RejectedSpans json.Number }
	}
	_ = json.NewDecoder(io.LimitReader(resp.Body, 1<<16)).Decode(&answer) // Many collectors return an empty body.
	if n, _ := answer.PartialSuccess.RejectedSpans.Int64(); n > 0 {
		return fmt.Errorf("%s has rejected %d spans", c.url.Host, n)
	}
	return nil
}
