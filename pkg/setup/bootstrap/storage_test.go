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
	"github.com/slipway-cdk/slipway/pkg/accounts/storage"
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
	assets := storage.Assets{Account: "111122223333", Region: "eu-west-1", Objects: objects}
	prepare := func() (names assetstore.Storage, marked bool) {
		t.Helper()
		found, err := assets.Plan(t.Context(), cfg)
		for _, p := range found.Plans {
			if err == nil && p.New {
				_, err = p.Apply(t.Context())
			}
		}
		if err != nil {
			t.Fatal(err)
		}
		return found.Names, found.Marked
	}

	for _, wantMarked := range []bool{false, true} {
		got, marked := prepare()
		if got != want {
			t.Errorf("the storage is %+v, want %+v", got, want)
		}
		if marked != wantMarked {
			t.Errorf("marked is %t, want %t", marked, wantMarked)
		}
		if aw.repositories != 1 {
			t.Errorf("%d repositories were created, want 1", aw.repositories)
		}
		if _, err := assetstore.Write(t.Context(), objects, "eu-west-1", got, now); err != nil {
			t.Fatal(err)
		}
	}

	aw.deleted = true
	prepare()
	if aw.repositories != 2 {
		t.Error("a deleted repository is not recreated")
	}
	if marked, err := assetstore.Read(t.Context(), objects, "eu-west-1"); err != nil || marked.Bucket != want.Bucket {
		t.Errorf("the marker names %s: %v", marked.Bucket, err)
	}
}
