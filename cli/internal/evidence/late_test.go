package evidence

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/smithy-go"

	"github.com/slipway-cdk/slipway/pkg/report/diagnosis"
	"github.com/slipway-cdk/slipway/pkg/report/functionlogs"
)

// steppingClock advances only in Sleep.
type steppingClock struct{ now time.Time }

func (c *steppingClock) Now() time.Time { return c.now }

func (c *steppingClock) Sleep(_ context.Context, d time.Duration) error {
	c.now = c.now.Add(d)
	return nil
}

func TestALateLogIsAwaited(t *testing.T) {
	const never = 1000
	failed := logged("a", 103, "ERROR", "cause")
	for name, c := range map[string]struct {
		// Until the second arrives, a read returns early and err. The operation lasts from second 100 to 104.
		early               []functionlogs.Event
		err                 error
		shared              bool
		now, arrives, waits int64
		want                string
	}{
		"it has arrived":                {now: 105, want: "cause"},
		"the log is empty":              {now: 105, arrives: 110, waits: 5, want: "cause"},
		"a part has arrived":            {early: failed[:2], now: 105, arrives: 107, waits: 2, want: "cause"},
		"another request arrives first": {early: logged("b", 101, "other"), now: 105, arrives: 110, waits: 5, want: "cause"},
		"the log group is new": {
			err: &smithy.GenericAPIError{Code: "ResourceNotFoundException"}, now: 105, arrives: 108, waits: 3, want: "cause",
		},
		"the read is denied":                 {err: functionlogs.ErrDenied, now: 105, arrives: never, want: readAction},
		"it never arrives":                   {now: 105, arrives: never, waits: 14, want: noLines},
		"the control plane's clock is ahead": {now: 0, arrives: never, waits: 15, want: noLines},

		"only an earlier request has arrived": {early: logged("a", 99, "ERROR other"), now: 200, arrives: never, want: noLines},
		"only the rollback has arrived":       {early: logged("b", 106, "ERROR other"), now: 200, arrives: never, want: noLines},
		"only a success has arrived":          {early: logged("b", 101, `{"Status": "SUCCESS"}`), now: 200, arrives: never, want: noLines},
		"an earlier request has ended late": {
			early: slices.Concat(logged("a", 99, "other")[:2], logged("a", 100)[1:]), now: 200, arrives: never, want: noLines,
		},
		"only another resource's failure has arrived": {
			early: logged("b", 101, `{'LogicalResourceId': 'Seed2'}`, "ERROR other"), now: 200, arrives: never, want: noLines,
		},
		"a request may be that of another resource": {early: logged("b", 101, "other"), shared: true, now: 200, arrives: never, want: noLines},
	} {
		t.Run(name, func(t *testing.T) {
			clk := &steppingClock{time.Unix(c.now, 0)}
			read := func(context.Context, functionlogs.Query) ([]functionlogs.Event, bool, error) {
				if clk.now.Unix() < c.arrives {
					return c.early, false, c.err
				}
				return failed, false, nil
			}
			var notices int64
			pause := diagnosis.PauseForLogs(clk, func() { notices++ })
			lead := diagnosis.Lead{Function: "f", LogicalID: "Seed", From: time.Unix(100, 0), To: time.Unix(104, 0), Concurrent: c.shared}

			got := fmt.Sprint(handlerLogs(t.Context(), configWith(canned{}), read, lead, pause))

			if !strings.Contains(got, c.want) {
				t.Errorf("got %s, want %q", got, c.want)
			}
			if waited := clk.now.Unix() - c.now; waited != c.waits {
				t.Errorf("waited for %d seconds, want %d", waited, c.waits)
			}
			if want := min(c.waits, 1); notices != want {
				t.Errorf("the wait was announced %d times, want %d", notices, want)
			}
		})
	}
}

func TestTheLogOfTheUsersFunctionIsAwaitedToo(t *testing.T) {
	clk := &steppingClock{time.Unix(105, 0)}
	cfg := configWith(canned{"/framework/configuration": `{"Environment": {"Variables": {"USER_ON_EVENT_FUNCTION_ARN": "arn:aws:lambda:r:1:function:user"}}}`})
	read := func(_ context.Context, q functionlogs.Query) ([]functionlogs.Event, bool, error) {
		group := q.Group
		switch {
		case group == "/aws/lambda/framework":
			return logged("a", 101, "FAILED"), false, nil
		case clk.now.Unix() < 110:
			return nil, false, nil
		}
		return logged("a", 102, "ERROR cause"), false, nil
	}
	lead := diagnosis.Lead{Function: "framework", LogicalID: "Seed", From: time.Unix(100, 0), To: time.Unix(104, 0)}

	got := fmt.Sprint(handlerLogs(t.Context(), cfg, read, lead, diagnosis.PauseForLogs(clk, func() {})))

	if !strings.Contains(got, "cause") {
		t.Errorf("got %s, want the log of the user's function", got)
	}
}
