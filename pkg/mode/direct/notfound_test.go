package direct

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// noSuchKey is the error that S3 may return for an existing object after versioning was first enabled.
func noSuchKey(r *http.Request) (*http.Response, error) {
	body := io.NopCloser(strings.NewReader("<Error><Code>NoSuchKey</Code><Message>no</Message></Error>"))
	return &http.Response{StatusCode: http.StatusNotFound, Header: http.Header{}, Body: body, Request: r}, nil
}

// The sweep hides an object from one write, and from up to two further requests for it, which are the reads that check the error.
func TestASpurious404OfAWriteHangsNothing(t *testing.T) {
	sample.Slow(t)
	before := []string{"Updated updated 1"}
	change := []string{"Updated updated 2", "Created created 1"}
	isWrite := func(r *http.Request) bool { return r.Method == http.MethodPut || r.Header.Get("If-Match") != "" }
	writes := 0
	onLaptop(t, before, func(l *laptop) {
		l.fault = func(_ int, r *http.Request) answer {
			if isWrite(r) {
				writes++
			}
			return nil
		}
		l.must(l.deploy("App", change...))
	})
	for at := range writes {
		for failures := 1; failures <= 3 && sample.Has(t, at, writes); failures++ {
			t.Run(fmt.Sprint(failures, " from write ", at), func(t *testing.T) {
				t.Parallel()
				onLaptop(t, before, func(l *laptop) {
					seen, left, hidden := 0, failures, ""
					l.fault = func(_ int, r *http.Request) answer {
						if isWrite(r) {
							if seen == at {
								hidden = r.URL.Path
							}
							seen++
						}
						if r.URL.Path != hidden || left == 0 {
							return nil
						}
						left--
						l.Log(r.Method, r.URL)
						return noSuchKey
					}
					if err := l.deployWithin(10*time.Minute, change...); err != nil && failures == 1 {
						t.Errorf("a single 404 has failed the deploy: %v", err)
					}
				})
			})
		}
	}
}

// overwritesDeployment reports whether a request overwrites the header of a deploy's own run. It returns the request's body.
func overwritesDeployment(r *http.Request) (body string, ok bool) {
	if r.Method != http.MethodPut || r.Header.Get("If-Match") == "" || !strings.HasSuffix(r.URL.Path, "/run.json") {
		return "", false
	}
	sent, _ := io.ReadAll(r.Body)
	body = string(sent)
	r.Body = io.NopCloser(strings.NewReader(body))
	return body, strings.Contains(body, `"kind":"deployment"`) && strings.Contains(body, `"command":"deploy"`)
}

func TestAHeaderThatS3DoesNotFindIsNotATakeover(t *testing.T) {
	for failures := 1; failures <= 5; failures++ {
		onLaptop(t, []string{"A a 1"}, func(l *laptop) {
			left, hidden := failures, ""
			l.fault = func(_ int, r *http.Request) answer {
				if _, ok := overwritesDeployment(r); ok {
					hidden = r.URL.Path
				}
				if r.URL.Path != hidden || left == 0 {
					return nil
				}
				left--
				return noSuchKey
			}
			if err := l.deployWithin(10*time.Minute, "A a 2"); err != nil || left > 0 {
				l.Errorf("after %d of %d errors, got %v", failures-left, failures, err)
			}
			l.want(0, "a 2")
		})
	}
}

func TestACommandRecoversItsRunIfNobodyElseClosesIt(t *testing.T) {
	onLaptop(t, []string{"A a 1"}, func(l *laptop) {
		// The write that closes the run loses against another process, which leaves the run open and is never heard of again.
		l.fault = func(_ int, r *http.Request) answer {
			body, ok := overwritesDeployment(r)
			if !ok || !strings.Contains(body, string(runlog.StatusClosed)) {
				return nil
			}
			l.fault = nil
			body = strings.Replace(body, string(runlog.StatusClosed), string(runlog.StatusOpen), 1)
			r.Body = io.NopCloser(strings.NewReader(body))
			r.ContentLength = int64(len(body))
			return l.responseLost(0)
		}
		var last runlog.Header
		_ = l.command(func(p plane.Plane) error { // The command may also report the lost write.
			c, err := l.plan(p, streamStack("App", "A a 2"), false)
			l.must(err)
			runID, err := c.Start(l.Context())
			l.must(err)
			time.Sleep(time.Minute)
			ctx, cancel := context.WithTimeout(l.Context(), 10*time.Minute)
			defer cancel()
			last, err = p.Wait(ctx, runID)
			return err
		})
		if last.Status != runlog.StatusClosed || !strings.Contains(l.said.String(), "Recovering run") {
			l.Errorf("the run is %s after the notices %q, want it recovered", last.Status, l.said.String())
		}
		l.must(l.deploy("App", "A a 3"))
		l.want(0, "a 3")
	})
}

// deployWithin deploys the stack App, and fails the test if the command has not ended in time.
func (l *laptop) deployWithin(limit time.Duration, streams ...string) error {
	ctx, cancel := context.WithTimeout(l.Context(), limit)
	defer cancel()
	ended := make(chan error, 1)
	go func() { ended <- l.deploy("App", streams...) }()
	select {
	case err := <-ended:
		return err
	case <-ctx.Done():
		l.Fatalf("the deploy has not ended within %s", limit)
		return nil
	}
}
