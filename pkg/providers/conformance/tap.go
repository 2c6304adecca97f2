package conformance

import (
	"bytes"
	"io"
	"net/http"
	"net/url"

	"github.com/aws/aws-sdk-go-v2/aws"
	awsmiddleware "github.com/aws/aws-sdk-go-v2/aws/middleware"
)

// tap is an HTTP client that records a provider's write requests, and lets the checks respond instead of the service.
type tap struct {
	next aws.HTTPClient
	// intercept, if set, is called before each write. It may return a previously recorded write. The request is then not sent, and the
	// provider receives the recorded response instead.
	intercept func(write) *write
	writes    []write
}

// write is a request that changes something, with its response.
type write struct {
	operation string
	// request is the URL and the body, unescaped.
	request string

	status int
	header http.Header
	body   []byte
}

// during runs a step and returns the writes that the step made. The intercept function may be nil.
func (t *tap) during(intercept func(write) *write, step func()) []write {
	t.writes = nil
	t.intercept = intercept
	if intercept == nil {
		t.intercept = func(write) *write { return nil }
	}
	step()
	t.intercept = nil
	return t.writes
}

// Do implements aws.HTTPClient.
func (t *tap) Do(r *http.Request) (*http.Response, error) {
	w := write{operation: awsmiddleware.GetOperationName(r.Context())}
	if t.intercept == nil || reading.MatchString(w.operation) {
		return t.next.Do(r)
	}
	var sent []byte
	if r.Body != nil {
		var err error
		if sent, err = io.ReadAll(r.Body); err != nil {
			return nil, err
		}
		if len(sent) > 0 {
			r.Body = io.NopCloser(bytes.NewReader(sent))
		}
	}
	w.request = r.URL.RequestURI() + " " + string(sent)
	if plain, err := url.QueryUnescape(w.request); err == nil {
		w.request = plain
	}
	if earlier := t.intercept(w); earlier != nil {
		return earlier.response(r), nil
	}
	response, err := t.next.Do(r)
	if err != nil {
		return nil, err
	}
	defer func() { _ = response.Body.Close() }() // The error of Close is irrelevant, because a read error is returned anyway.
	if w.body, err = io.ReadAll(response.Body); err != nil {
		return nil, err
	}
	w.status = response.StatusCode
	w.header = response.Header
	t.writes = append(t.writes, w)
	return w.response(r), nil
}

func (w write) response(r *http.Request) *http.Response {
	return &http.Response{
		StatusCode: w.status, Header: w.header.Clone(), ContentLength: int64(len(w.body)), Body: io.NopCloser(bytes.NewReader(w.body)), Request: r,
	}
}
