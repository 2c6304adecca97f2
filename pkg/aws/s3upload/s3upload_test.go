package s3upload

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"

	"github.com/slipway-cdk/slipway/internal/testsupport/assetbucket"
	"github.com/slipway-cdk/slipway/pkg/aws/connections"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
)

const (
	owner    = "111122223333"
	partSize = 1 << 10
)

var errOffline = &net.DNSError{Err: "no such host", IsNotFound: true}

// world has an object of five and a half parts.
type world struct {
	*testing.T
	bucket   *assetbucket.Bucket
	uploader Uploader
	object   Object
	body     []byte
}

func inWorld(t *testing.T, name string, test func(*world)) {
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			w := &world{T: t, bucket: &assetbucket.Bucket{Owner: owner}, body: make([]byte, 5*partSize+partSize/2)}
			_, _ = rand.NewChaCha8([32]byte{}).Read(w.body)
			w.object = Object{Key: "k", ContentType: "application/zip", Body: bytes.NewReader(w.body), Size: int64(len(w.body))}
			w.uploader = Uploader{Bucket: "assets", Owner: owner, Notes: t.TempDir(), PartSize: partSize, Parallel: 1, Patience: Patience}
			w.uploader.API = s3store.NewClient(connections.Configure(aws.Config{
				Region: "us-east-1", BaseEndpoint: aws.String("http://s3.invalid"), HTTPClient: w.bucket,
				Credentials: credentials.NewStaticCredentialsProvider("id", "secret", ""),
			}), "")
			test(w)
		})
	})
}

type hook = func(operation string, r *http.Request) (*http.Response, error)

// atPart returns a hook that calls f for the requests of one part.
func atPart(number string, f func(*http.Request) (*http.Response, error)) hook {
	return func(_ string, r *http.Request) (*http.Response, error) {
		if r.URL.Query().Get("partNumber") == number {
			return f(r)
		}
		return nil, nil
	}
}

func offline(*http.Request) (*http.Response, error) { return nil, errOffline }

// denying returns a hook that denies some operations, and passes the others to next, which may be nil.
func denying(next hook, operations ...string) hook {
	return func(operation string, r *http.Request) (*http.Response, error) {
		switch {
		case slices.Contains(operations, operation):
			return assetbucket.Error(http.StatusForbidden, "AccessDenied"), nil
		case next != nil:
			return next(operation, r)
		}
		return nil, nil
	}
}

// succeeds uploads the object, and checks what is stored.
func (w *world) succeeds() Result {
	w.Helper()
	result, err := w.uploader.Put(w.Context(), w.object)
	stored, _ := w.bucket.Object(w.object.Key)
	if err != nil || !bytes.Equal(stored.Body, w.body) || stored.Header.Get("Content-Type") != w.object.ContentType {
		w.Fatalf("got %v, and %d bytes of %d with the type %q", err, len(stored.Body), len(w.body), stored.Header.Get("Content-Type"))
	}
	return result
}

func (w *world) fails() error {
	w.Helper()
	_, err := w.uploader.Put(w.Context(), w.object)
	if _, stored := w.bucket.Object(w.object.Key); err == nil || stored {
		w.Fatalf("got %v, want an error and no object", err)
	}
	return err
}

// interrupt leaves an upload with three parts.
func (w *world) interrupt() {
	w.Helper()
	w.bucket.Before = atPart("4", offline)
	_ = w.fails()
	w.bucket.Before = nil
}

func (w *world) leaves(uploads, notes int) {
	w.Helper()
	if files, _ := os.ReadDir(w.uploader.Notes); w.bucket.Incomplete() != uploads || len(files) != notes {
		w.Errorf("%d uploads and %d notes are left, want %d and %d", w.bucket.Incomplete(), len(files), uploads, notes)
	}
}

func (w *world) called(operation string, want int) {
	w.Helper()
	if got := w.bucket.Calls(operation); got != want {
		w.Errorf("got %d calls of %s, want %d", got, operation, want)
	}
}

func TestAnObjectOfOnePartTakesOneRequest(t *testing.T) {
	for size, want := range map[int]int{0: 1, 1: 1, partSize: 1, partSize + 1: 4, 2 * partSize: 4} {
		inWorld(t, fmt.Sprint(size), func(w *world) {
			requests := 0
			w.bucket.Before = func(string, *http.Request) (*http.Response, error) {
				requests++
				return nil, nil
			}
			w.body = w.body[:size]
			w.object.Size = int64(size)
			w.succeeds()
			w.leaves(0, 0)
			if requests != want {
				w.Errorf("got %d requests, want %d", requests, want)
			}
		})
	}
}

func TestPartsAreSentConcurrently(t *testing.T) {
	for slots, want := range map[int]time.Duration{8: 2 * time.Second, 2: 3 * time.Second} {
		inWorld(t, fmt.Sprint(slots, " slots"), func(w *world) {
			w.uploader.Parallel = 0
			w.uploader.Slots = make(chan struct{}, slots)
			w.object.Body = ReaderAt(struct{ io.ReadSeeker }{bytes.NewReader(w.body)})
			w.bucket.Before = func(operation string, r *http.Request) (*http.Response, error) {
				if operation == "UploadPart" {
					return nil, clock.Real{}.Sleep(r.Context(), time.Second)
				}
				return nil, nil
			}
			began := time.Now()
			w.succeeds()
			if time.Since(began) != want {
				w.Errorf("six parts of a second each took %s, want %s", time.Since(began), want)
			}
		})
	}
}

func TestProgressCountsTheBytesThatWereSentOnce(t *testing.T) {
	inWorld(t, "a part is cut off", func(w *world) {
		var reports []int64
		w.object.Progress = func(done, _ int64) { reports = append(reports, done) }
		w.bucket.Before = atPart("2", func(r *http.Request) (*http.Response, error) {
			w.bucket.Before = nil
			_, _ = io.CopyN(io.Discard, r.Body, 100)
			return nil, errOffline
		})
		w.succeeds()
		if reports[0] != 0 || !slices.Contains(reports, partSize+100) || !slices.IsSorted(reports) || slices.Max(reports) != w.object.Size {
			w.Errorf("got the reports %v for %d bytes", reports, w.object.Size)
		}
	})
}

func TestAnUploadOutlastsOutages(t *testing.T) {
	for name, fail := range map[string]func(*http.Request) (*http.Response, error){
		"offline":   offline,
		"throttled": func(*http.Request) (*http.Response, error) { return assetbucket.Error(503, "SlowDown"), nil },
		"timed out": func(*http.Request) (*http.Response, error) { return assetbucket.Error(400, "RequestTimeout"), nil },
	} {
		for _, size := range []int{partSize, 3 * partSize} {
			inWorld(t, fmt.Sprint(name, " before each part of ", size), func(w *world) {
				w.body = w.body[:size]
				w.object.Size = int64(size)
				began := map[string]time.Time{}
				w.bucket.Before = func(_ string, r *http.Request) (*http.Response, error) {
					if began[r.URL.RawQuery].IsZero() {
						began[r.URL.RawQuery] = time.Now()
					}
					if r.Method == http.MethodPut && time.Since(began[r.URL.RawQuery]) < 4*time.Minute {
						return fail(r)
					}
					return nil, nil
				}
				w.succeeds()
				if sent := w.bucket.Calls("UploadPart") + w.bucket.Calls("PutObject"); sent != size/partSize {
					w.Errorf("%d parts have arrived, want %d", sent, size/partSize)
				}
			})
		}
	}
}

func TestAnUploadWithoutProgressEnds(t *testing.T) {
	for name, fail := range map[string]func(*http.Request) (*http.Response, error){
		"offline": offline,
		"no response": func(r *http.Request) (*http.Response, error) {
			<-r.Context().Done()
			return nil, r.Context().Err()
		},
		"always cut off": func(r *http.Request) (*http.Response, error) {
			_, _ = io.CopyN(io.Discard, r.Body, 100)
			return nil, errOffline
		},
	} {
		inWorld(t, name, func(w *world) {
			w.bucket.Before = atPart("2", fail)
			began := time.Now()
			if err := w.fails(); !strings.Contains(err.Error(), "no progress for 5 minutes") || time.Since(began) > 2*Patience {
				w.Errorf("after %s: %v", time.Since(began), err)
			}
		})
	}
}

func TestALaterProcessSendsOnlyWhatIsMissing(t *testing.T) {
	note := func(w *world) string { return (&transfer{Uploader: w.uploader, Object: w.object}).noteFile() }
	rewrite := func(edit func(string) string) func(*world) {
		return func(w *world) {
			text, err := os.ReadFile(note(w))
			if err = errors.Join(err, os.WriteFile(note(w), []byte(edit(string(text))), 0o600)); err != nil {
				w.Fatal(err)
			}
		}
	}
	for _, c := range []struct {
		name   string
		change func(*world)
		reused int64
	}{
		{"nothing has changed", func(*world) {}, 3},
		{"the role may only use PutObject", func(w *world) { w.bucket.Before = denying(nil, "ListParts", "AbortMultipartUpload") }, 3},
		{"a part has other bytes", func(w *world) { w.body[partSize]++ }, 2},
		{"the object is shorter", func(w *world) { w.body, w.object.Size = w.body[:partSize+1], partSize+1 }, 1},
		{"the note is cut off", rewrite(func(text string) string { return text[:len(text)-5] }), 2},
		{"the note has a wrong ETag", rewrite(func(text string) string { return strings.Replace(text, `"etag":"`, `"etag":"x`, 1) }), 0},
		{"release 0.4.0 wrote the note for other bytes", rewrite(func(string) string { return `{"key":"k","uploadId":"1","partSize":1024,"sha256":"00"}` }), 0},
		{"the parts have expired", func(w *world) { w.bucket.Expire() }, 0},
		{"the parts have another size", func(w *world) { w.uploader.PartSize *= 2 }, 0},
	} {
		inWorld(t, c.name, func(w *world) {
			w.interrupt()
			w.leaves(1, 1)
			c.change(w)
			if got, want := w.succeeds().Sent, w.object.Size-c.reused*partSize; got != want {
				w.Errorf("%d bytes were sent, want %d", got, want)
			}
			w.leaves(0, 0)
		})
	}
}

func TestTwoProcessesMayUploadOneObject(t *testing.T) {
	inWorld(t, "with one note", func(w *world) {
		w.interrupt()
		w.object.Exists = func(context.Context) (bool, error) {
			_, there := w.bucket.Object("k")
			return there, nil
		}
		var both sync.WaitGroup
		for range 2 {
			both.Go(func() {
				if _, err := w.uploader.Put(w.Context(), w.object); err != nil {
					w.Error(err)
				}
			})
		}
		both.Wait()
		if stored, _ := w.bucket.Object("k"); !bytes.Equal(stored.Body, w.body) {
			w.Error("another object was stored")
		}
	})
}

func TestAnAbandonedUploadIsAborted(t *testing.T) {
	cancelled := func(w *world, denied ...string) {
		ctx, cancel := context.WithCancel(w.Context())
		w.bucket.Before = denying(atPart("4", func(*http.Request) (*http.Response, error) {
			cancel()
			return nil, nil
		}), denied...)
		if _, err := w.uploader.Put(ctx, w.object); !errors.Is(err, context.Canceled) {
			w.Fatalf("got %v, want the cancellation", err)
		}
	}
	inWorld(t, "if it can't be recorded", func(w *world) {
		w.uploader.Notes = filepath.Join(os.DevNull, "notes")
		w.interrupt()
		w.leaves(0, 0)
		w.succeeds()
	})
	inWorld(t, "if S3 rejects it", func(w *world) {
		w.bucket.Before = atPart("2", func(*http.Request) (*http.Response, error) { return assetbucket.Error(400, "BadDigest"), nil })
		_ = w.fails()
		w.leaves(0, 0)
	})
	inWorld(t, "if it is cancelled", func(w *world) {
		w.uploader.AbortOnCancel = true
		cancelled(w)
		w.leaves(0, 0)
	})
	inWorld(t, "or is kept if the role may not abort it", func(w *world) {
		w.uploader.AbortOnCancel = true
		cancelled(w, "AbortMultipartUpload")
		w.leaves(1, 1)
	})
	inWorld(t, "or is kept for a bucket with a lifecycle rule", func(w *world) {
		cancelled(w)
		w.leaves(1, 1)
	})
	for age, left := range map[time.Duration]int{time.Hour: 1, 25 * time.Hour: 0} {
		inWorld(t, fmt.Sprint("by another upload after ", age), func(w *world) {
			w.interrupt()
			if err := os.Chtimes((&transfer{Uploader: w.uploader, Object: w.object}).noteFile(), time.Time{}, time.Now().Add(-age)); err != nil {
				w.Fatal(err)
			}
			w.object.Key = "other"
			w.succeeds()
			w.leaves(left, left)
		})
	}
}

func TestAnObjectIsSentInOneRequestIfPartsAreDenied(t *testing.T) {
	for _, operation := range []string{"CreateMultipartUpload", "UploadPart", "CompleteMultipartUpload"} {
		inWorld(t, operation, func(w *world) {
			w.bucket.Before = denying(nil, operation)
			w.succeeds()
			w.called("PutObject", 1)
			w.leaves(0, 0)
		})
	}
}

func TestAConditionalUploadKeepsAnExistingObject(t *testing.T) {
	for name, denied := range map[string]string{"in parts": "", "in one request": "UploadPart"} {
		inWorld(t, name, func(w *world) {
			w.bucket.Before = denying(nil, denied)
			w.object.IfAbsent = true
			first := w.succeeds()
			w.object.Body = bytes.NewReader(make([]byte, w.object.Size))
			if second := w.succeeds(); first.Existed || !second.Existed {
				w.Errorf("got %+v and then %+v", first, second)
			}
			w.leaves(0, 0)
		})
	}
}

func TestALostCompletionIsNotRepeated(t *testing.T) {
	inWorld(t, "if the object exists", func(w *world) {
		w.object.Exists = func(context.Context) (bool, error) { return true, nil }
		w.bucket.Before = func(operation string, r *http.Request) (*http.Response, error) {
			if operation != "CompleteMultipartUpload" {
				return nil, nil
			}
			w.bucket.Before = nil
			_, err := w.bucket.CarryOut(r)
			return nil, errors.Join(err, errOffline)
		}
		w.succeeds()
		w.called("CreateMultipartUpload", 1)
		w.leaves(0, 0)
	})
}

func TestPartsFollowTheRulesOfTheBucket(t *testing.T) {
	inWorld(t, "a policy demands the encryption header", func(w *world) {
		w.bucket.Before = func(operation string, r *http.Request) (*http.Response, error) {
			if r.Header.Get("X-Amz-Server-Side-Encryption") != "" {
				return nil, nil
			}
			return denying(nil, "CreateMultipartUpload", "PutObject")(operation, r)
		}
		w.succeeds()
		w.called("UploadPart", 6)
		if stored, _ := w.bucket.Object("k"); stored.Header.Get("X-Amz-Server-Side-Encryption-Aws-Kms-Key-Id") != "key" {
			w.Errorf("the upload was created with %v", stored.Header)
		}
	})
	inWorld(t, "another account has taken the name", func(w *world) {
		w.interrupt()
		w.bucket.Owner = "999999999999"
		_ = w.fails()
	})
}
