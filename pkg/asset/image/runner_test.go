package image

import (
	"bytes"
	"context"
	"errors"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/registry"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

func TestAnImageUsesTheFirstWritableDirectory(t *testing.T) {
	// Root can write to a directory of any mode, so a file is in the way.
	inTheWay := map[string]string{".cache": "", "Library": "", ".slipway": ""}
	for title, c := range map[string]struct {
		home, work map[string]string
		setsTMPDIR bool
		want       string
	}{
		"by default":                  {want: "home"},
		"with TMPDIR":                 {setsTMPDIR: true, want: "TMPDIR"},
		"without a home":              {home: inTheWay, want: "work"},
		"without a working directory": {home: inTheWay, work: inTheWay, want: "private"},
	} {
		t.Run(title, func(t *testing.T) {
			b, _ := builder(t, "")
			b.Command = must(filepath.Abs(b.Command))
			b.TempDir = ""
			a := builds(t, "PLAIN1")

			dirs := map[string]string{"home": testfiles.Dir(t, c.home), "work": testfiles.Dir(t, c.work), "TMPDIR": t.TempDir()}
			t.Chdir(dirs["work"])
			t.Setenv("HOME", dirs["home"])
			t.Setenv("XDG_CACHE_HOME", "")
			t.Setenv("TMPDIR", "")
			dirs["private"] = filepath.Join(os.TempDir(), "slipway-")
			if c.setsTMPDIR {
				t.Setenv("TMPDIR", dirs["TMPDIR"])
			}

			i, err := b.Image(t.Context(), a)
			if err != nil {
				t.Fatal(err)
			}
			defer i.Close()
			if got := i.Layers[0].File; !strings.HasPrefix(got, dirs[c.want]) {
				t.Errorf("a layer is in %s, want it in %s", got, dirs[c.want])
			}
		})
	}
}

func TestOnlyTheOldFilesOfImagesAreRemoved(t *testing.T) {
	dir := testfiles.Dir(t, map[string]string{"killed/layer": "", "running/layer": ""})
	old := time.Now().Add(-abandonedAfter - time.Minute)
	must(0, os.Chtimes(filepath.Join(dir, "killed"), old, old))

	removeAbandoned(dir)

	if left := must(os.ReadDir(dir)); len(left) != 1 || left[0].Name() != "running" {
		t.Errorf("%v are left, want only the files of the running process", left)
	}
}

func TestTheArchiveOfAnImageIsNotShownAsOutput(t *testing.T) {
	b, _ := builder(t, "")
	var shown bytes.Buffer
	b.Output = &shown

	must(b.Image(t.Context(), builds(t, "PLAIN1"))).Close()

	if shown.Len() > 0 {
		t.Errorf("the output has %d bytes, want none", shown.Len())
	}
}

func TestAFullDiskIsNotBlamedOnTheBuilder(t *testing.T) {
	if _, err := os.Stat("/dev/full"); err != nil {
		t.Skip(err)
	}
	b, _ := builder(t, "")

	err := explained(builds(t, "PLAIN1"), b.save(t.Context(), "tag", "/dev/full"))

	if list := diag.From(err); len(list) != 1 || !strings.Contains(list[0].Next, "TMPDIR") {
		t.Errorf("got %v, want an error that advises TMPDIR", err)
	}
}

// busyRegistry is a registry in memory, whose requests of one method fail until some time. A status of 0 resets the connection.
type busyRegistry struct {
	http.Handler
	method string
	status int
	until  time.Time
}

// RoundTrip implements http.RoundTripper.
func (b busyRegistry) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Body == nil {
		r.Body = http.NoBody
	}
	defer r.Body.Close()

	recorder := httptest.NewRecorder()
	switch {
	case r.Method != b.method || time.Now().After(b.until):
		b.ServeHTTP(recorder, r)
	case b.status == 0:
		return nil, &net.OpError{Op: "read", Err: syscall.ECONNRESET}
	default:
		recorder.WriteHeader(b.status)
	}

	response := recorder.Result()
	response.Request = r
	return response, nil
}

func busyRemote(method string, status int, lasts time.Duration) Remote {
	return Remote{
		Transport: busyRegistry{registry.New(registry.Logger(log.New(io.Discard, "", 0))), method, status, time.Now().Add(lasts)},
		Find: func(_ context.Context, at Place) (name.Repository, authn.Authenticator, error) {
			repository, err := name.NewRepository("registry.example/" + at.Repository)
			return repository, authn.Anonymous, err
		},
	}
}

func TestAPushOutlastsAMinuteOfErrors(t *testing.T) {
	i := fromArchive(t, saved(t, sample()))
	for _, method := range []string{http.MethodGet, http.MethodHead, http.MethodPost, http.MethodPatch, http.MethodPut} {
		for _, status := range []int{http.StatusTooManyRequests, http.StatusServiceUnavailable, 0} {
			synctest.Test(t, func(t *testing.T) {
				if _, err := busyRemote(method, status, 58*time.Second).Has(t.Context(), place); err != nil {
					t.Errorf("the lookup with status %d for %s: %v", status, method, err)
				}
				if err := busyRemote(method, status, 58*time.Second).Push(t.Context(), place, i); err != nil {
					t.Errorf("the push with status %d for %s: %v", status, method, err)
				}
			})
		}
	}
}

func TestAPushThatKeepsFailingEnds(t *testing.T) {
	i := fromArchive(t, saved(t, sample()))
	for title, c := range map[string]struct {
		status           int
		cancelled, limit time.Duration
	}{
		"throttling":     {http.StatusTooManyRequests, time.Hour, 2 * time.Minute},
		"a denial":       {http.StatusForbidden, time.Hour, 0},
		"a cancellation": {http.StatusTooManyRequests, 40 * time.Second, 44 * time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), c.cancelled)
			defer cancel()
			start := time.Now()

			err := busyRemote(http.MethodPatch, c.status, 2*time.Hour).Push(ctx, place, i)

			if err == nil || errors.Is(err, context.DeadlineExceeded) != (c.cancelled < c.limit) {
				t.Errorf("%s: the error is %v", title, err)
			}
			if took := time.Since(start); took > c.limit {
				t.Errorf("%s: the push has taken %s, want at most %s", title, took, c.limit)
			}
		})
	}
}
