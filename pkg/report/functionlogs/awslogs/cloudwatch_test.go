package awslogs

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/smithy-go"

	"github.com/slipway-cdk/slipway/pkg/accounts"
	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/report/functionlogs"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

func TestReader(t *testing.T) {
	var throttled atomic.Bool
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var in struct {
			LogGroupName, NextToken string
			StartTime               int64
		}
		if err := json.NewDecoder(r.Body).Decode(&in); err != nil || in.StartTime != 5000 {
			t.Errorf("the request is %+v: %v", in, err)
		}
		page := len(in.NextToken)
		const hello = `{"eventId": "1", "timestamp": 6000, "message": "hello", "logStreamName": "s"}`
		switch group := in.LogGroupName; {
		case group == "sparse" && page < 25:
			fmt.Fprintf(w, `{"events": [], "nextToken": "%s+"}`, in.NextToken)
		case group == "burst" && page < 2:
			fmt.Fprintf(w, `{"events": [%s], "nextToken": "%s+"}`, strings.Repeat(`,{"timestamp": 5000}`, enoughEvents)[1:], in.NextToken)
		case group == "burst" || group == "same-token" && page == 0:
			fmt.Fprintf(w, `{"events": [%s], "nextToken": "+++"}`, hello)
		case group == "same-token":
			fmt.Fprint(w, `{"events": [], "nextToken": "+++"}`)
		case group == "throttled" && !throttled.Swap(true):
			w.WriteHeader(http.StatusBadRequest)
			fmt.Fprint(w, `{"__type": "ThrottlingException"}`)
		case group == "sparse" || group == "throttled":
			fmt.Fprintf(w, `{"events": [%s]}`, hello)
		default:
			w.WriteHeader(http.StatusBadRequest)
			fmt.Fprintf(w, `{"__type": %q}`, group)
		}
	}))
	defer server.Close()
	cfg := aws.Config{Region: "eu-west-1", BaseEndpoint: &server.URL, Credentials: credentials.NewStaticCredentialsProvider("test", "test", ""), RetryMaxAttempts: 1}
	read := Reader(cfg, acting.Acting{}, sleepless{})
	for _, c := range []struct {
		group               string
		events              int
		more, fails, denied bool
	}{
		{group: "sparse", events: 1},
		{group: "burst", events: 2*enoughEvents + 1, more: true},
		{group: "same-token", events: 1},
		{group: "throttled", events: 1},
		{group: "ThrottlingException", fails: true},
		{group: "ResourceNotFoundException"},
		{group: "AccessDeniedException", fails: true, denied: true},
		{group: "InvalidParameterException", fails: true},
	} {
		events, more, err := read(t.Context(), functionlogs.Query{Group: c.group, Since: time.UnixMilli(5000)})
		if len(events) != c.events || more != c.more || (err != nil) != c.fails || errors.Is(err, functionlogs.ErrDenied) != c.denied {
			t.Errorf("%s: got %d events, more %v, error %v; want %+v", c.group, len(events), more, err, c)
		}
		if want := (functionlogs.Event{ID: "1", Time: time.UnixMilli(6000), Message: "hello", Stream: "s"}); len(events) > 0 && events[len(events)-1] != want {
			t.Errorf("%s: got last event %+v, want %+v", c.group, events[len(events)-1], want)
		}
	}

	clients := &accounts.Accounts{Base: cfg, Own: "111111111111", Direct: true}
	foreign := acting.Acting{Stack: addrs.StackRef{Account: "222222222222", Region: cfg.Region, Name: "App"}}
	read = Reader(clients.Config(foreign.Stack.Account, cfg.Region), foreign, sleepless{})
	if _, _, err := read(t.Context(), functionlogs.Query{Group: "sparse", Since: time.UnixMilli(5000)}); !errors.Is(err, functionlogs.ErrNoCredentials) {
		t.Errorf("an account without credentials: got %v, want ErrNoCredentials", err)
	}
}

type sleepless struct{ clock.Real }

func (sleepless) Sleep(context.Context, time.Duration) error { return nil }

func TestAnUnsupportedLogClassIsNotATemporaryError(t *testing.T) {
	rejected := &smithy.GenericAPIError{Code: "InvalidOperationException", Message: "This operation is only supported on the Standard log class."}
	if err := explain("archive", rejected); !errors.Is(err, functionlogs.ErrLogClass) {
		t.Errorf("got %v", err)
	}
}
