package requestlog

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/smithy-go/middleware"
	smithyhttp "github.com/aws/smithy-go/transport/http"
)

// scripted returns a client whose requests get the given statuses in turn. The status 0 is a lost connection.
func scripted(rec Recorder, statuses ...int) *s3.Client {
	respond := func(*http.Request) (*http.Response, error) {
		status := statuses[0]
		statuses = statuses[1:]
		if status == 0 {
			return nil, errors.New("connection reset")
		}
		code := map[int]string{503: "SlowDown", 403: "AccessDenied", 400: "a text with hunter2"}[status]
		body := "<Error><Code>" + code + "</Code><Message>hunter2</Message></Error>"
		if status == http.StatusNoContent {
			body = ""
		}
		return &http.Response{StatusCode: status, Header: http.Header{"X-Amz-Request-Id": {"ID1"}}, Body: io.NopCloser(strings.NewReader(body))}, nil
	}
	return s3.New(s3.Options{
		Region: "eu-west-1", Credentials: credentials.NewStaticCredentialsProvider("key", "hunter2", ""), HTTPClient: smithyhttp.ClientDoFunc(respond),
		APIOptions: []func(*middleware.Stack) error{rec.Middleware, rec.Middleware},
		Retryer: retry.NewStandard(func(o *retry.StandardOptions) {
			o.Backoff = retry.BackoffDelayerFunc(func(int, error) (time.Duration, error) { return 0, nil })
		}),
	})
}

var durations = regexp.MustCompile(`\d+ ms`)

func lines(requests []Request) string {
	var text strings.Builder
	for _, r := range requests {
		fmt.Fprintln(&text, r)
	}
	return durations.ReplaceAllString(text.String(), "N ms")
}

func TestEveryAttemptIsRecordedOnceAndWithoutValues(t *testing.T) {
	var log strings.Builder
	client := scripted(Recorder{Log: &log}, 0, 503, 403, 400, 204)
	trail := Continue(nil)
	ctx := trail.In(t.Context())
	object := &s3.DeleteObjectInput{Bucket: aws.String("hunter2"), Key: aws.String("hunter2")}
	for _, fails := range []bool{true, true, false} {
		if _, err := client.DeleteObject(ctx, object); (err != nil) != fails {
			t.Fatalf("got %v, want an error: %t", err, fails)
		}
	}
	if _, err := s3.NewPresignClient(client).PresignDeleteObject(ctx, object); err != nil {
		t.Fatal(err)
	}
	want := `S3 DeleteObject: NoAnswer, N ms
S3 DeleteObject: 503 SlowDown, N ms, request ID1
S3 DeleteObject: 403 AccessDenied, N ms, request ID1
S3 DeleteObject: 400, N ms, request ID1
S3 DeleteObject: 204, N ms, request ID1
`
	if got := lines(trail.Requests()); got != want {
		t.Errorf("the trail has\n%swant\n%s", got, want)
	}
	timeless := regexp.MustCompile(`(?m)^[\d:.]{12}  `).ReplaceAllString(log.String(), "")
	if got := durations.ReplaceAllString(timeless, "N ms"); got != want {
		t.Errorf("the log has\n%swant\n%s", got, want)
	}
}

func TestPollsDoNotDisplaceTheFirstRequest(t *testing.T) {
	trail := Continue([]Request{{Service: "S", Operation: "Create", Status: 200}})
	for i := range 100 {
		trail.add(Request{Service: "S", Operation: "Poll", Status: 200, RequestID: fmt.Sprint(i)})
	}
	if got, want := lines(trail.Requests()), "S Create: 200, N ms\nS Poll: 200, N ms, request 99 (100 times)\n"; got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

func TestATrailKeepsTheLastRequestsBeforeItsEnd(t *testing.T) {
	trail := Continue(nil)
	for i := range 100 {
		if i == 50 {
			trail.End()
		}
		trail.add(Request{Status: i})
	}
	if got := trail.Requests(); len(got) != maxKept || got[0].Status != 50-maxKept || got[maxKept-1].Status != 49 {
		t.Errorf("got %+v, want the %d requests up to 49", got, maxKept)
	}
}
