// Package callback sends one event of a rollout to its receiver, as GitLab's API for rollouts takes it. What is sent when, and
// again, is the matter of the outbox in package durable.
package callback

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

	"github.com/slipway-cdk/slipway/internal/feature/rollouts/web"
	"github.com/slipway-cdk/slipway/internal/util/texts"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/format"
	"github.com/slipway-cdk/slipway/pkg/rollout"
)

// How many characters a receiver takes.
const (
	MaxName  = 255
	MaxText  = 2000
	MaxToken = 4096
)

// Fit cuts the data of an event to what a receiver takes.
func Fit(d rollout.Data) rollout.Data {
	for _, name := range []*string{&d.Stage, &d.StepType, &d.Environment, &d.Service} {
		*name = texts.Fit(*name, MaxName)
	}
	d.Reason, d.Error = texts.Fit(d.Reason, MaxText), texts.Fit(d.Error, MaxText)
	return d
}

// Origin returns that of a receiver's URL. The error is diag.Diagnostics.
func Origin(address string) (string, error) {
	origin, err := web.Origin(address)
	if err == nil && strings.ContainsAny(address, "?#") {
		err = errors.New("it has a query or a fragment")
	}
	if err != nil {
		return "", diag.Diagnostics{{
			Severity: diag.Error, Summary: "the callback can't be used", Detail: err.Error(), Next: "Give the part of the URL before /api/v4, such as https://gitlab.example.com.",
		}}
	}
	return origin, nil
}

// ErrRefused: the receiver will never take the event.
var ErrRefused = errors.New("the receiver refuses it")

// Receiver is where the events of one rollout go.
type Receiver struct {
	Client web.Client
	// URL is what comes before /api/v4, Rollout the id that it knows the rollout by.
	URL, Rollout, Token string
}

// Send sends an event once. key is the same for every try, and for no other event. An error never quotes the answer, which may
// quote the token.
func (r Receiver) Send(ctx context.Context, key string, e rollout.Event) error {
	body, err := encode(e)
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
	return fmt.Errorf("%w: status %d, and 202 is expected", ErrRefused, status)
}

type object = map[string]any

// encode renders an event. A request for approval comes as a typed value, with a token for its channel: that is what
// `slipway rollout approve --reply` takes, and no secret.
func encode(e rollout.Event) ([]byte, error) {
	flat, err := format.Marshal(object{"topic": rollout.Topic, "type": e.Type, "data": e.Data})
	if err != nil || e.Type != rollout.ApprovalRequested {
		return flat, err
	}
	var value any
	if err := format.Unmarshal(flat, &value); err != nil {
		return nil, err
	}
	return format.Marshal(object{"value": typed(value), "channel_tokens": []any{object{"channel_name": e.Data.Reply, "token": e.Data.Reply}}})
}

// typed writes what events are made of as the JSON of AutoFlow's protobuf message Value.
func typed(v any) object {
	items := []any{}
	switch v := v.(type) {
	case object:
		for _, key := range slices.Sorted(maps.Keys(v)) {
			items = append(items, object{"key": typed(key), "val": typed(v[key])})
		}
		return object{"dict_value": object{"key_values": items}}
	case []any:
		for _, item := range v {
			items = append(items, typed(item))
		}
		return object{"list_value": object{"values": items}}
	case json.Number:
		return object{"integer_value": v}
	}
	return object{"string_value": v}
}
