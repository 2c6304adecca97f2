package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/store/runlog/objects"
)

// network is the HTTP transport for the AWS clients of one simulated process, such as the CLI or a Lambda instance. It delays and records
// each request.
type network struct {
	cloud    *fakeaws.Cloud
	trace    *trace
	actor    string
	distance time.Duration
	// conflicts simulates conflicts between concurrent DynamoDB transactions. If it is nil, transactions never conflict.
	conflicts *conflicts
}

// RoundTrip implements http.RoundTripper. A request takes effect after half of its latency.
func (n network) RoundTrip(r *http.Request) (*http.Response, error) {
	var body []byte
	if r.Body != nil {
		defer r.Body.Close()
		var err error
		if body, err = io.ReadAll(r.Body); err != nil {
			return nil, err
		}
	}
	r = r.Clone(r.Context())
	r.Body = io.NopCloser(bytes.NewReader(body))
	s, latency := describe(r, body)
	s.start = time.Now()
	s.actor = n.actor
	s.bytes = len(body)
	defer func() { n.trace.add(s) }()

	half := (latency + n.distance) / 2
	if r.Method == http.MethodPut && strings.Contains(r.URL.Path, objects.Prefix+"processes/") {
		// In --direct mode, the process writes a periodic heartbeat to S3. That write must not be delayed, because the writer holds a mutex.
		// The virtual clock can't advance while another goroutine waits for that mutex, so the delay would never end.
		half = 0
	}
	if err := (clock.Real{}).Sleep(r.Context(), half); err != nil {
		return nil, err
	}
	if n.conflicts != nil && s.items > 0 {
		if cancelled := n.conflicts.cancel(body, half); cancelled != nil {
			s.what += " -> conflict"
			return cancelled, (clock.Real{}).Sleep(r.Context(), half)
		}
	}
	response, err := n.cloud.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	if response.StatusCode >= http.StatusMultipleChoices {
		s.what += fmt.Sprint(" -> ", response.StatusCode)
	}
	if err := (clock.Real{}).Sleep(r.Context(), half); err != nil {
		return nil, err
	}
	return response, nil
}

// describe returns a trace span for a request, with the start and end times unset. It also returns the simulated latency of the request for
// a client in the same region.
func describe(r *http.Request, body []byte) (span, time.Duration) {
	// The credential scope is KEY/DATE/REGION/SERVICE/aws4_request.
	scope, _, _ := strings.Cut(r.Header.Get("Authorization"), "/aws4_request")
	s := span{kind: scope[strings.LastIndexByte(scope, '/')+1:]}
	_, operation, _ := strings.Cut(cmp.Or(r.Header.Get("X-Amz-Target"), r.Header.Get("X-Slipway-Target")), ".")
	switch {
	case s.kind == "s3":
		s.what = r.Method + " " + r.URL.Path
		if r.URL.Query().Has("list-type") {
			s.what = "LIST " + r.URL.Path + "/" + r.URL.Query().Get("prefix")
			return s, s3List
		}
		if r.Method == http.MethodGet || r.Method == http.MethodHead {
			return s, s3Read
		}
		return s, s3Write
	case s.kind == "dynamodb":
		var in dynamoRequest
		_ = json.Unmarshal(body, &in) // The error is ignored here, because the fake AWS rejects invalid requests.
		s.what = operation + in.keys()
		s.items = len(in.TransactItems)
		if s.items > 0 {
			return s, dynamoTransaction + time.Duration(max(s.items-5, 0))*dynamoTransactionItem
		}
		return s, dynamoCall
	case operation == "":
		form, _ := url.ParseQuery(string(body)) // The action is used only as a label, so a parse error doesn't matter.
		operation = form.Get("Action")
	}
	s.what = operation
	return s, otherCall
}

// dynamoRequest holds the fields that identify the items in a DynamoDB request, or in one action of a transaction.
type dynamoRequest struct {
	Key, Item, ExpressionAttributeValues fakeaws.Item
	IndexName                            string
	TransactItems                        []map[string]dynamoRequest
}

// keys returns the keys of the first few items, each preceded by a space.
func (in dynamoRequest) keys() string {
	words := []string{in.IndexName, in.ExpressionAttributeValues[":pk"].String()}
	for _, item := range []fakeaws.Item{in.Key, in.Item} {
		words = append(words, item["pk"].String(), item["sk"].String())
	}
	const shown = 4
	for _, actions := range in.TransactItems[:min(len(in.TransactItems), shown)] {
		for name, action := range actions {
			words = append(words, "["+name+action.keys()+"]")
		}
	}
	if more := len(in.TransactItems) - shown; more > 0 {
		words = append(words, fmt.Sprintf("and %d more", more))
	}
	return " " + strings.Join(strings.Fields(strings.Join(words, " ")), " ")
}
