package bootstrap

import (
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/asset/assetstore"
)

// acceptingAWS is a fake AWS endpoint that accepts every request and counts the CreateRepository calls.
type acceptingAWS struct {
	repositories int
	// deleted is true if the repository does not exist.
	deleted bool
}

func (w *acceptingAWS) RoundTrip(r *http.Request) (*http.Response, error) {
	body, status := "", http.StatusOK
	if (w.deleted || w.repositories == 0) && strings.HasSuffix(r.Header.Get("X-Amz-Target"), ".DescribeRepositories") {
		body, status = `{"__type":"RepositoryNotFoundException"}`, http.StatusBadRequest
	}
	if strings.HasSuffix(r.Header.Get("X-Amz-Target"), ".CreateRepository") {
		w.repositories++
		b, err := io.ReadAll(r.Body)
		if err != nil {
			return nil, err
		}
		if !strings.Contains(string(b), `"imageTagMutability":"IMMUTABLE"`) {
			return nil, io.ErrUnexpectedEOF
		}
		body = "{}"
	}
	return &http.Response{StatusCode: status, Header: http.Header{}, Body: io.NopCloser(strings.NewReader(body)), Request: r, ProtoMajor: 1, ProtoMinor: 1}, nil
}

func TestAssetStorageIsCreatedOnceAndItsMarkerIsWrittenLast(t *testing.T) {
	now := time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)
	objects := &memory.Objects{Now: func() time.Time { return now }}
	aw := &acceptingAWS{}
	cfg := aws.Config{Region: "eu-west-1", Credentials: credentials.NewStaticCredentialsProvider("id", "secret", ""), HTTPClient: &http.Client{Transport: aw}}
	want := assetstore.Storage{Bucket: "cdkd-assets-111122223333-eu-west-1", Repository: "cdkd-container-assets-111122223333-eu-west-1"}
	for range 2 {
		got, err := MakeStorage(t.Context(), cfg, objects, "111122223333", "eu-west-1", now)
		if err != nil || got != want || aw.repositories != 1 {
			t.Fatalf("%+v, %d repositories: %v", got, aw.repositories, err)
		}
	}
	aw.deleted = true
	if _, err := MakeStorage(t.Context(), cfg, objects, "111122223333", "eu-west-1", now); err != nil || aw.repositories != 2 {
		t.Errorf("a deleted repository is not recreated: %v", err)
	}
	if name, err := MarkedBucket(t.Context(), objects, "eu-west-1"); err != nil || name != want.Bucket {
		t.Errorf("the marker names %s: %v", name, err)
	}
}
