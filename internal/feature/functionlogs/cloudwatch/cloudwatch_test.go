package cloudwatch

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"

	"github.com/slipway-cdk/slipway/internal/feature/functionlogs"
	"github.com/slipway-cdk/slipway/pkg/run/acting"
)

func TestReader(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var in struct {
			LogGroupName, NextToken string
			StartTime               int64
		}
		if err := json.NewDecoder(r.Body).Decode(&in); err != nil || in.StartTime != 5000 {
			t.Errorf("the request is %+v: %v", in, err)
		}
		switch {
		case in.LogGroupName == "endless" || in.LogGroupName == "paged" && in.NextToken == "":
			fmt.Fprint(w, `{"events": [], "nextToken": "next"}`)
		case in.LogGroupName == "paged":
			fmt.Fprint(w, `{"events": [{"eventId": "1", "timestamp": 6000, "message": "hello"}]}`)
		default:
			w.WriteHeader(http.StatusBadRequest)
			fmt.Fprintf(w, `{"__type": %q}`, in.LogGroupName)
		}
	}))
	defer server.Close()
	read := Reader(aws.Config{Region: "eu-west-1", BaseEndpoint: &server.URL, Credentials: credentials.NewStaticCredentialsProvider("test", "test", "")}, acting.Acting{})
	for _, c := range []struct {
		group               string
		events              int
		more, fails, denied bool
	}{
		{group: "paged", events: 1},
		{group: "endless", more: true},
		{group: "ResourceNotFoundException"},
		{group: "AccessDeniedException", fails: true, denied: true},
		{group: "InvalidParameterException", fails: true},
	} {
		events, more, err := read(t.Context(), c.group, time.UnixMilli(5000))
		if len(events) != c.events || more != c.more || (err != nil) != c.fails || errors.Is(err, functionlogs.ErrDenied) != c.denied {
			t.Errorf("%s: got events %+v, more %v, error %v; want %+v", c.group, events, more, err, c)
		}
		if want := (functionlogs.Event{ID: "1", Time: time.UnixMilli(6000), Message: "hello"}); len(events) > 0 && events[0] != want {
			t.Errorf("%s: got first event %+v, want %+v", c.group, events[0], want)
		}
	}
}
