package durable

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/rollout"
)

// A rollout sends its events to an HTTP endpoint, called the receiver, in the format of GitLab's rollouts API. outbox.go decides when
// events are sent and retried.

// These are the maximum lengths of event fields that a receiver accepts, in characters.
const (
	maxEventName     = 255
	maxEventText     = 2000
	MaxCallbackToken = 4096
)

// fitEvent truncates the data of an event to the lengths that a receiver accepts.
func fitEvent(d rollout.Data) rollout.Data {
	for _, name := range []*string{&d.Stage, &d.StepType, &d.Environment, &d.Service} {
		*name = texts.Fit(*name, maxEventName)
	}
	d.Reason, d.Error = texts.Fit(d.Reason, maxEventText), texts.Fit(d.Error, maxEventText)
	return d
}

// CallbackOrigin validates a receiver's URL and returns its origin. The error is diag.Diagnostics.
func CallbackOrigin(address string) (string, error) {
	origin, err := originOf(address)
	if err == nil && strings.ContainsAny(address, "?#") {
		err = errors.New("it has a query or a fragment")
	}
	if err != nil {
		return "", diag.Diagnostics{{
			Severity: diag.Error, Code: "invalid_callback", Summary: "the callback can't be used", Detail: err.Error(),
			Next: "Give the part of the URL before /api/v4, such as https://gitlab.example.com.",
		}}
	}
	return origin, nil
}

// errEventRefused means that the receiver has rejected the event, and a retry would not help.
var errEventRefused = errors.New("the receiver refuses it")

// receiver is the HTTP endpoint to which a rollout's events are sent.
type receiver struct {
	Client WebClient
	// URL is the receiver's base URL, the part before /api/v4. Rollout is the ID that the receiver uses for the rollout. Token is the
	// bearer token that is sent with each request.
	URL, Rollout, Token string
}

// Send makes one attempt to deliver an event. key is the idempotency key: it must be unique to the event and the same for every attempt.
// Errors never include the response body, which might contain the token.
func (r receiver) Send(ctx context.Context, key string, e rollout.Event) error {
	body, err := encodeEvent(e)
	if err != nil {
		return err
	}
	id := strings.ReplaceAll(url.PathEscape(r.Rollout), ".", "%2E")
	status, _, err := r.Client.Do(ctx, http.MethodPost, strings.TrimRight(r.URL, "/")+"/api/v4/rollouts/"+id, http.Header{
		"Content-Type": {"application/json"}, "Authorization": {"Bearer " + r.Token}, "Idempotency-Key": {key},
	}, bytes.NewReader(body))
	switch {
	case err != nil || status == http.StatusAccepted:
		return err
	case status >= 500 || status == http.StatusRequestTimeout || status == http.StatusTooManyRequests:
		return fmt.Errorf("status %d", status)
	}
	return fmt.Errorf("%w: status %d, and 202 is expected", errEventRefused, status)
}

type object = map[string]any

// encodeEvent returns the request body for an event. For an approval request, the receiver expects each value to be labeled with its type
// (see typed), and expects a token for replying. That token is not a secret: it is the value that `slipway runs approve --reply` takes.
func encodeEvent(e rollout.Event) ([]byte, error) {
	flat, err := format.Marshal(object{"topic": rollout.Topic, "type": e.Type, "data": e.Data})
	if err != nil || e.Type != rollout.ApprovalRequested {
		return flat, err
	}
	var value any
	if err := format.Unmarshal(flat, &value); err != nil {
		return nil, err
	}
	return format.Marshal(object{"value": typedValue(value), "channel_tokens": []any{object{"channel_name": e.Data.Reply, "token": e.Data.Reply}}})
}

// typedValue converts a JSON value of an event to the form that the receiver expects in an approval request, in which each value is labeled
// with its type. This is the JSON encoding of the protobuf message Value in GitLab's AutoFlow.
func typedValue(v any) object {
	items := []any{}
	switch v := v.(type) {
	case object:
		for _, key := range slices.Sorted(maps.Keys(v)) {
			items = append(items, object{"key": typedValue(key), "val": typedValue(v[key])})
		}
		return object{"dict_value": object{"key_values": items}}
	case []any:
		for _, item := range v {
			items = append(items, typedValue(item))
		}
		return object{"list_value": object{"values": items}}
	case json.Number:
		return object{"integer_value": v}
	}
	return object{"string_value": v}
}
