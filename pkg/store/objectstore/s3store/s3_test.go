package s3store_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"

	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
)

// response is one scripted response from S3.
type response struct {
	status int
	header http.Header
	body   string
	// broken makes reading the body end with an error.
	broken bool
}

// errorResponse returns an error in S3's format.
func errorResponse(status int, code string) response {
	return response{status: status, body: "<Error><Code>" + code + "</Code><Message>m</Message></Error>"}
}

// wire returns scripted responses in order, and records the requests.
type wire struct {
	mu        sync.Mutex
	responses []response
	requests  []*http.Request
	bodies    []string
}

func (w *wire) RoundTrip(r *http.Request) (*http.Response, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	var sent []byte
	if r.Body != nil {
		var err error
		if sent, err = io.ReadAll(r.Body); err != nil {
			return nil, err
		}
	}
	w.requests = append(w.requests, r)
	w.bodies = append(w.bodies, string(sent))
	if len(w.responses) == 0 {
		return nil, fmt.Errorf("no answer is left for %s %s", r.Method, r.URL)
	}
	a := w.responses[0]
	w.responses = w.responses[1:]
	if a.header == nil {
		a.header = http.Header{}
	}
	var body io.Reader = strings.NewReader(a.body)
	length := int64(len(a.body))
	if a.broken {
		body = io.MultiReader(body, errReader{})
		length = length + 1
	}
	if r.Method == http.MethodHead {
		body = bytes.NewReader(nil)
	}
	return &http.Response{
		StatusCode: a.status, Header: a.header, Body: io.NopCloser(body), ContentLength: length, Request: r,
		Proto: "HTTP/1.1", ProtoMajor: 1, ProtoMinor: 1,
	}, nil
}

type errReader struct{}

func (errReader) Read([]byte) (int, error) { return 0, io.ErrUnexpectedEOF }

const owner = "111111111111"

// newScriptedStore returns a store that receives the scripted responses. It also returns the store's transport and clock.
func newScriptedStore(t *testing.T, responses ...response) (*s3store.Store, *wire, *clocktest.Fake) {
	t.Helper()
	w := &wire{responses: responses}
	clk := clocktest.NewFake(time.Date(2026, 5, 4, 3, 2, 1, 0, time.UTC))
	clk.AutoAdvance = true
	client := s3store.NewClient(aws.Config{
		Region: "eu-west-1", Credentials: credentials.NewStaticCredentialsProvider("AKID", "secret", ""),
		HTTPClient: &http.Client{Transport: w}, Retryer: func() aws.Retryer { return aws.NopRetryer{} },
	}, "")
	t.Cleanup(func() {
		if len(w.responses) > 0 {
			t.Errorf("%d answers were not asked for", len(w.responses))
		}
		for _, r := range w.requests {
			if got := r.Header.Get("X-Amz-Expected-Bucket-Owner"); got != owner {
				t.Errorf("%s %s names the owner %q", r.Method, r.URL, got)
			}
		}
	})
	return &s3store.Store{Client: client, Bucket: "state", Owner: owner, Clock: clk}, w, clk
}

// etag returns the response header of a successful put.
func etag(v string) http.Header { return http.Header{"Etag": {v}} }

func TestConditionsAreSentAsHeaders(t *testing.T) {
	s, w, _ := newScriptedStore(t,
		response{status: 200, header: etag(`"1"`)}, response{status: 200, header: etag(`"2"`)},
		response{status: 200, header: etag(`"3"`)}, response{status: 204}, response{status: 204})
	ctx := t.Context()
	for i, c := range []struct {
		cond         objectstore.Condition
		match, none  string
		wantReturned string
	}{
		{objectstore.Condition{IfNoneMatch: true}, "", "*", `"1"`},
		{objectstore.Condition{IfMatch: `"1"`}, `"1"`, "", `"2"`},
		{objectstore.Condition{}, "", "", `"3"`},
	} {
		got, err := s.Put(ctx, "a/b c.json", []byte("body"), c.cond)
		if err != nil || got != c.wantReturned {
			t.Fatalf("Put %d = %s, %v", i, got, err)
		}
		h := w.requests[i].Header
		if h.Get("If-Match") != c.match || h.Get("If-None-Match") != c.none {
			t.Errorf("Put %d asks If-Match %q, If-None-Match %q", i, h.Get("If-Match"), h.Get("If-None-Match"))
		}
		if h.Get("Content-Type") != "application/json" || !strings.Contains(w.bodies[i], "body") {
			t.Errorf("Put %d sends %q as %q", i, w.bodies[i], h.Get("Content-Type"))
		}
		if got := w.requests[i].URL.EscapedPath(); got != "/a/b%20c.json" {
			t.Errorf("Put %d goes to %s", i, got)
		}
	}
	if err := s.Delete(ctx, "k", objectstore.Condition{IfMatch: `"3"`}); err != nil {
		t.Fatal(err)
	}
	if err := s.Delete(ctx, "k", objectstore.Condition{}); err != nil {
		t.Fatal(err)
	}
	if a, b := w.requests[3].Header.Get("If-Match"), w.requests[4].Header.Get("If-Match"); a != `"3"` || b != "" {
		t.Errorf("the deletes ask If-Match %q and %q", a, b)
	}
}

func TestResponsesBecomeTheErrorsOfTheContract(t *testing.T) {
	put := func(cond objectstore.Condition) func(context.Context, *s3store.Store) error {
		return func(ctx context.Context, s *s3store.Store) error {
			_, err := s.Put(ctx, "k", []byte("x"), cond)
			return err
		}
	}
	del := func(cond objectstore.Condition) func(context.Context, *s3store.Store) error {
		return func(ctx context.Context, s *s3store.Store) error { return s.Delete(ctx, "k", cond) }
	}
	get := func(ctx context.Context, s *s3store.Store) error { _, err := s.Get(ctx, "k"); return err }
	head := func(ctx context.Context, s *s3store.Store) error { _, err := s.Head(ctx, "k"); return err }
	match := objectstore.Condition{IfMatch: `"e"`}
	none := objectstore.Condition{IfNoneMatch: true}
	missing, failed := objectstore.ErrNotFound, objectstore.ErrPrecondition
	for _, c := range []struct {
		name      string
		call      func(context.Context, *s3store.Store) error
		responses []response
		// want is the expected error. It is nil if the error should be neither ErrNotFound nor ErrPrecondition.
		want error
	}{
		{"reading a key that is not there", get, []response{errorResponse(404, "NoSuchKey")}, missing},
		{"reading from a bucket that is not there", get, []response{errorResponse(404, "NoSuchBucket")}, nil},
		{"reading from somebody else's bucket", get, []response{errorResponse(403, "AccessDenied")}, nil},
		{"describing a key that is not there", head, []response{{status: 404}, {status: 200}}, missing},
		{"describing an object of a bucket that is not there", head, []response{{status: 404}, {status: 404}}, nil},
		{"a first write where something stands", put(none), []response{errorResponse(412, "PreconditionFailed")}, failed},
		{"a write over another version", put(match), []response{errorResponse(412, "PreconditionFailed"), {status: 200}}, failed},
		{"a write over a delete marker", put(match), []response{errorResponse(412, "PreconditionFailed"), {status: 404}, {status: 200}}, missing},
		{"a write over nothing", put(match), []response{errorResponse(404, "NoSuchKey"), {status: 404}}, missing},
		{"a write into a bucket that is not there", put(match), []response{errorResponse(404, "NoSuchBucket")}, nil},
		{"a delete of another version", del(match), []response{errorResponse(412, "PreconditionFailed"), {status: 200}}, failed},
		{"a delete of nothing under a condition", del(match), []response{errorResponse(404, "NoSuchKey"), {status: 404}}, missing},
		{"a delete of a delete marker under a condition", del(match), []response{errorResponse(412, "PreconditionFailed"), {status: 404}, {status: 200}}, missing},
		{"another conflict", put(none), []response{errorResponse(409, "InvalidBucketState")}, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			s, _, _ := newScriptedStore(t, c.responses...)
			err := c.call(t.Context(), s)
			if err == nil || !strings.Contains(err.Error(), "k") {
				t.Fatalf("error is %v", err)
			}
			for _, known := range []error{missing, failed} {
				if errors.Is(err, known) != errors.Is(c.want, known) {
					t.Fatalf("error is %v, want %v", err, c.want)
				}
			}
		})
	}
	t.Run("a delete of nothing", func(t *testing.T) {
		s, _, _ := newScriptedStore(t, errorResponse(404, "NoSuchKey"))
		if err := s.Delete(t.Context(), "k", objectstore.Condition{}); err != nil {
			t.Fatal(err)
		}
	})
}

func TestAConcurrentRequestConflictIsRetriedWithBackoff(t *testing.T) {
	busy := errorResponse(409, "ConditionalRequestConflict")
	s, w, clk := newScriptedStore(t, busy, busy, errorResponse(409, "OperationAborted"), response{status: 200, header: etag(`"1"`)})
	start := clk.Now()
	got, err := s.Put(t.Context(), "k", []byte("the body"), objectstore.Condition{IfNoneMatch: true})
	if err != nil || got != `"1"` {
		t.Fatalf("Put = %s, %v", got, err)
	}
	for i, b := range w.bodies {
		if b != "the body" {
			t.Errorf("attempt %d sends %q", i, b)
		}
	}
	// The delays are 50, 100 and 200 ms, and jitter shortens each by at most half.
	if waited := clk.Now().Sub(start); waited < 175*time.Millisecond || waited > 350*time.Millisecond {
		t.Errorf("it waited %v", waited)
	}

	s, _, _ = newScriptedStore(t, busy, response{status: 204})
	if err := s.Delete(t.Context(), "k", objectstore.Condition{IfMatch: `"1"`}); err != nil {
		t.Fatal(err)
	}
}

func TestAPersistentConflictIsAFailure(t *testing.T) {
	var busy []response
	for range 7 {
		busy = append(busy, errorResponse(409, "ConditionalRequestConflict"))
	}
	s, _, _ := newScriptedStore(t, busy...)
	_, err := s.Put(t.Context(), "k", nil, objectstore.Condition{IfNoneMatch: true})
	if err == nil || errors.Is(err, objectstore.ErrPrecondition) || errors.Is(err, objectstore.ErrNotFound) {
		t.Fatalf("error is %v", err)
	}
}

func TestACancelledContextStopsTheRetries(t *testing.T) {
	s, _, _ := newScriptedStore(t, errorResponse(409, "ConditionalRequestConflict"))
	ctx, cancel := context.WithCancel(t.Context())
	s.Clock = cancelling{cancel}
	_, err := s.Put(ctx, "k", nil, objectstore.Condition{IfNoneMatch: true})
	if !errors.Is(err, context.Canceled) {
		t.Fatalf("error is %v", err)
	}
}

// cancelling is a clock that cancels the context when Sleep is called.
type cancelling struct{ cancel context.CancelFunc }

func (cancelling) Now() time.Time { return time.Time{} }
func (c cancelling) Sleep(ctx context.Context, _ time.Duration) error {
	c.cancel()
	return ctx.Err()
}

func TestABodyThatBreaksOffIsReadAgain(t *testing.T) {
	s, _, _ := newScriptedStore(t, response{status: 200, body: "hal", broken: true}, response{status: 200, body: "half", header: etag(`"1"`)})
	o, err := s.Get(t.Context(), "k")
	if err != nil || string(o.Body) != "half" || o.Size != 4 || o.ETag != `"1"` {
		t.Fatalf("Get = %+v, %v", o, err)
	}
}

func TestAListIsPagedAndDecoded(t *testing.T) {
	page := func(rest, key string) response {
		return response{status: 200, body: `<ListBucketResult>` + rest + `<Contents><Key>` + key +
			`</Key><ETag>"e"</ETag><Size>3</Size><LastModified>2026-05-04T03:02:01.000Z</LastModified></Contents></ListBucketResult>`}
	}
	s, w, _ := newScriptedStore(t,
		page(`<EncodingType>url</EncodingType><IsTruncated>true</IsTruncated><NextContinuationToken>next</NextContinuationToken>`, `p/%01+a%2Bb`),
		page(`<IsTruncated>false</IsTruncated>`, `p/100%+1`))
	infos, err := s.List(t.Context(), "p/", objectstore.Bounds{})
	if err != nil || len(infos) != 2 {
		t.Fatalf("List = %v, %v", infos, err)
	}
	if infos[0].Key != "p/\x01 a+b" || infos[1].Key != "p/100%+1" || infos[0].Size != 3 || infos[0].LastModified.Year() != 2026 {
		t.Errorf("List = %+v", infos)
	}
	if q := w.requests[1].URL.Query(); q.Get("continuation-token") != "next" || q.Get("prefix") != "p/" {
		t.Errorf("the second page is asked for with %v", q)
	}
}

func TestAListThatCannotBeContinuedIsAnError(t *testing.T) {
	s, _, _ := newScriptedStore(t, response{status: 200, body: `<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>`})
	if infos, err := s.List(t.Context(), "", objectstore.Bounds{}); err == nil {
		t.Fatalf("List = %v", infos)
	}
}

func TestAKeyThatS3CannotHoldIsRefusedWithoutACall(t *testing.T) {
	s, _, _ := newScriptedStore(t)
	for _, key := range []string{"", "\xff", strings.Repeat("k", 1025)} {
		if _, err := s.Get(t.Context(), key); err == nil {
			t.Errorf("Get(%q) was accepted", key)
		}
		if _, err := s.Put(t.Context(), key, nil, objectstore.Condition{}); err == nil {
			t.Errorf("Put(%q) was accepted", key)
		}
	}
}

func TestTheRegionOfABucketIsReadFromAnyRegion(t *testing.T) {
	named := http.Header{"X-Amz-Bucket-Region": {"us-west-2"}}
	for _, a := range []response{{status: 200, header: named}, {status: 301, header: named}, {status: 400, header: named}} {
		s, _, _ := newScriptedStore(t, a)
		if region, err := s3store.BucketRegion(t.Context(), s.Client, "b", owner); err != nil || region != "us-west-2" {
			t.Errorf("after %d: %q, %v", a.status, region, err)
		}
	}
	unnamed, _, _ := newScriptedStore(t, response{status: 200})
	if region, err := s3store.BucketRegion(t.Context(), unnamed.Client, "b", owner); err != nil || region != "eu-west-1" {
		t.Errorf("after 200 without a region: %q, %v; want the region of the client", region, err)
	}
	for _, a := range []response{{status: 404}, {status: 400}, {status: 403, header: named}} {
		s, _, _ := newScriptedStore(t, a)
		if region, err := s3store.BucketRegion(t.Context(), s.Client, "b", owner); err == nil {
			t.Errorf("after %d: %q", a.status, region)
		}
	}
}

func TestADeleteComparesTheETagItselfIfTheServerCannot(t *testing.T) {
	unimplemented := errorResponse(http.StatusNotImplemented, "NotImplemented")
	has := func(etag string) response {
		return response{status: http.StatusOK, header: http.Header{"Etag": {etag}}}
	}
	for _, c := range []struct {
		responses []response
		want      error
	}{
		{[]response{unimplemented, has(`"ours"`), {status: http.StatusNoContent}}, nil},
		{[]response{unimplemented, has(`"theirs"`)}, objectstore.ErrPrecondition},
		{[]response{unimplemented, {status: http.StatusNotFound}, {status: http.StatusOK}}, objectstore.ErrNotFound},
	} {
		s, _, _ := newScriptedStore(t, c.responses...)
		if err := s.Delete(t.Context(), "lock.json", objectstore.Condition{IfMatch: `"ours"`}); !errors.Is(err, c.want) {
			t.Errorf("got %v, want %v", err, c.want)
		}
	}
}

func TestAWriteIsRepeatedAfterASpurious404(t *testing.T) {
	spurious, exists := errorResponse(http.StatusNotFound, "NoSuchKey"), response{status: http.StatusOK}
	match := objectstore.Condition{IfMatch: `"e"`}
	for name, c := range map[string]struct {
		cond      objectstore.Condition
		responses []response
	}{
		"an overwrite":      {match, []response{spurious, exists, {status: http.StatusOK}}},
		"a first write":     {objectstore.Condition{IfNoneMatch: true}, []response{spurious, {status: http.StatusOK}}},
		"without condition": {objectstore.Condition{}, []response{spurious, {status: http.StatusOK}}},
	} {
		s, w, _ := newScriptedStore(t, c.responses...)
		if _, err := s.Put(t.Context(), "k", []byte("body"), c.cond); err != nil || !strings.Contains(w.bodies[len(w.bodies)-1], "body") {
			t.Errorf("%s: got %v after sending %q", name, err, w.bodies)
		}
	}
	s, _, _ := newScriptedStore(t, spurious, exists, response{status: http.StatusNoContent})
	if err := s.Delete(t.Context(), "k", match); err != nil {
		t.Errorf("a delete: %v", err)
	}
	s, _, _ = newScriptedStore(t, slices.Repeat([]response{spurious, exists}, 7)...)
	if err := s.Delete(t.Context(), "k", match); err == nil || errors.Is(err, objectstore.ErrNotFound) {
		t.Errorf("after the last attempt, got %v, want an error that does not say that the object is gone", err)
	}
}

func TestAnExpectedObjectIsReadAgainAfterA404(t *testing.T) {
	missing := errorResponse(http.StatusNotFound, "NoSuchKey")

	s, _, _ := newScriptedStore(t, missing, missing, response{status: http.StatusOK})
	if _, err := s.Get(objectstore.Expected(t.Context()), "k"); err != nil {
		t.Errorf("after two wrong responses, got %v", err)
	}

	s, _, _ = newScriptedStore(t, missing, missing, missing)
	if _, err := s.Get(objectstore.Expected(t.Context()), "k"); !errors.Is(err, objectstore.ErrNotFound) {
		t.Errorf("after three such responses, got %v, want that the object is missing", err)
	}
}
