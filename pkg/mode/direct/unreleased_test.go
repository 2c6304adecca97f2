package direct

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// rejectsLockDeletes makes S3 respond to each conditional delete of a lock with an error.
func (l *laptop) rejectsLockDeletes(status int, code string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.fault = func(_ int, r *http.Request) answer {
		if status == 0 || r.Method != http.MethodDelete || !strings.HasSuffix(r.URL.Path, "/lock.json") || r.Header.Get("If-Match") == "" {
			return nil
		}
		return func(r *http.Request) (*http.Response, error) {
			body := io.NopCloser(strings.NewReader("<Error><Code>" + code + "</Code><Message>no</Message></Error>"))
			return &http.Response{StatusCode: status, Header: http.Header{}, Body: body, Request: r}, nil
		}
	}
}

func TestALockIsReleasedOnAServerWithoutConditionalDeletes(t *testing.T) {
	onLaptop(t, []string{"A a 1"}, func(l *laptop) {
		l.rejectsLockDeletes(http.StatusNotImplemented, "NotImplemented")
		l.must(l.deploy("App", "A a 2"))
		l.want(0, "a 2")
	})
}

func TestALockThatStaysIsStoredAsAWarningOfTheDeploy(t *testing.T) {
	onLaptop(t, []string{"A a 1"}, func(l *laptop) {
		l.rejectsLockDeletes(http.StatusForbidden, "AccessDenied")
		l.must(l.deploy("App", "A a 2"))
		l.want(1, "a 2")
		l.must(l.withHolder(func(p plane.Plane, runID string) error {
			h, err := p.Log().Header(l.Context(), runID)
			if err == nil {
				h, err = p.Log().Header(l.Context(), h.Root)
			}
			warnings := stackstate.UnreleasedLocks(h.Diagnostics)
			if h.Status != runlog.StatusClosed || len(warnings) != 1 || !strings.Contains(warnings[0].Next, "`slipway force-unlock "+fakeaws.Account+"/"+fakeaws.Region+"/App`") {
				l.Errorf("the deploy is %s with %+v, want it closed with a warning about the lock", h.Status, h.Diagnostics)
			}
			return err
		}))
		l.wantError(l.deploy("App", "A a 3"), "its lock can't be released")
		l.rejectsLockDeletes(0, "")
		l.must(l.deploy("App", "A a 3"))
		l.want(0, "a 3")
	})
}
