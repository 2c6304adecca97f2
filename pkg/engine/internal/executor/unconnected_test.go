package executor

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/aws/requestlog"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func TestOnlyAnOperationThatHasSentNothingEndsWithoutEffect(t *testing.T) {
	refused := &provider.Error{Kind: provider.KindUnavailable, Undecided: true, Err: &awscall.ConnectError{Host: "sns.example", Err: errors.New("refused")}}
	lost := &provider.Error{Kind: provider.KindUnavailable, Undecided: true, Err: errors.New("connection reset")}

	for name, c := range map[string]struct {
		err             error
		progress        provider.Progress
		resumed, wrote  bool
		wantUnconnected bool
	}{
		"the provider fails":               {err: refused, wantUnconnected: true},
		"the provider repeats the request": {progress: provider.Progress{Retrying: refused}, wantUnconnected: true},
		"the attempt is resumed":           {err: refused, resumed: true},
		"an earlier write was connected":   {err: refused, wrote: true},
		"a response is lost":               {err: lost},
		"the provider succeeds":            {progress: provider.Progress{Done: true}},
	} {
		t.Run(name, func(t *testing.T) {
			trail := requestlog.Continue(nil)
			if c.wrote {
				requestlog.Sent(httptest.NewRequestWithContext(trail.In(t.Context()), http.MethodPost, "/", nil))
			}

			_, err := traced{trail: trail}.unlessUnconnected(provider.Request{Repeat: c.resumed}, c.progress, c.err)

			perr, failed := errors.AsType[*provider.Error](err)
			if got := failed && perr.NoEffect; got != c.wantUnconnected {
				t.Errorf("NoEffect is %v, want %v: %v", got, c.wantUnconnected, err)
			}
			if c.wantUnconnected && provider.IsUndecided(err) {
				t.Error("the outcome counts as unknown")
			}
		})
	}
}
