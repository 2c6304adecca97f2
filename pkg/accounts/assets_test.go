package accounts

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"sync/atomic"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/asset"
)

func TestAnAssetOfTwoGigabytesTakesLittleMemory(t *testing.T) {
	sample.Slow(t)
	if testing.Short() {
		t.Skip("it reads 2 GB")
	}
	size := int64(sample.Count(t, 8)) << 28 // Even a sample is much larger than the memory that it may take.
	path := filepath.Join(t.TempDir(), "large")
	f, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := f.Truncate(size); err != nil { // a sparse file takes no disk space
		t.Fatal(err)
	}
	f.Close()
	var arrived atomic.Int64
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("X-Amz-Bucket-Region", "eu-west-1")
		switch {
		case r.Method == http.MethodPost:
			_, _ = io.WriteString(w, "<Result><UploadId>1</UploadId></Result>")
		case r.Method == http.MethodPut:
			n, _ := io.Copy(io.Discard, r.Body)
			arrived.Add(n)
		case r.Method == http.MethodHead && r.URL.Path != "/assets" && r.URL.Path != "/assets/":
			w.WriteHeader(http.StatusNotFound)
		}
	}))
	defer server.Close()
	accounts := &Accounts{Own: "111122223333", Base: aws.Config{
		Region: "eu-west-1", BaseEndpoint: &server.URL, Credentials: credentials.NewStaticCredentialsProvider("id", "secret", ""),
	}}
	a := assembly.Asset{ID: "large", Kind: assembly.AssetFile, Packaging: "file", Path: path, Destinations: []assembly.Destination{{ID: "d", Bucket: "assets", Key: "large"}}}
	// MemStats.Sys never shrinks, so it shows the peak memory use.
	had := func() uint64 {
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		return m.Sys
	}
	before := had()
	out, err := (&asset.Publisher{Bucket: accounts.AssetBuckets()}).Publish(t.Context(), a, asset.Env{Account: "111122223333", Region: "eu-west-1"})
	if err != nil || out.Status != asset.Published || arrived.Load() < size {
		t.Fatalf("%+v, %d bytes have arrived: %v", out, arrived.Load(), err)
	}
	if took := had() - before; took > 100<<20 {
		t.Errorf("it took %d MB of memory", took>>20)
	} else {
		t.Logf("it took %d MB of memory", took>>20)
	}
}
