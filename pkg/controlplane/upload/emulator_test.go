//go:build emulators

package upload

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	sdk "github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/aws/aws-sdk-go-v2/service/sts"

	"github.com/slipway-cdk/slipway/internal/emulators"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
)

// TestUploadingAndReadingOnAnEmulator uploads one archive in a single request, and another in parts with an interruption. It reads both by
// range.
func TestUploadingAndReadingOnAnEmulator(t *testing.T) {
	cfg := emulators.Config(t)
	api := s3store.NewClient(cfg, "")
	who, err := sts.NewFromConfig(cfg).GetCallerIdentity(t.Context(), &sts.GetCallerIdentityInput{})
	if err != nil {
		t.Fatal(err)
	}
	var b [8]byte
	_, _ = rand.Read(b[:]) // never fails
	bucket := "slipway-test-" + hex.EncodeToString(b[:])
	owner := aws.ToString(who.Account)
	if _, err := api.CreateBucket(t.Context(), &sdk.CreateBucketInput{Bucket: &bucket}); err != nil {
		t.Fatal(err)
	}
	if _, err := api.PutBucketVersioning(t.Context(), &sdk.PutBucketVersioningInput{Bucket: &bucket, VersioningConfiguration: &types.VersioningConfiguration{Status: types.BucketVersioningStatusEnabled}}); err != nil {
		t.Fatal(err)
	}
	small, _ := pack(t, app(t))
	big := app(t)
	body := make([]byte, 12<<20)
	_, _ = rand.Read(body) // never fails
	if err := os.WriteFile(filepath.Join(big.Dir, "asset.2.txt"), body, 0o644); err != nil {
		t.Fatal(err)
	}
	large, _ := pack(t, big)
	c := &Client{API: api, Bucket: bucket, Owner: owner, Notes: t.TempDir(), TempDir: t.TempDir(), PartSize: 5 << 20}
	for name, p := range map[string]*Package{"small": small, "large": large} {
		t.Run(name, func(t *testing.T) {
			key := "uploads/AIDAX:me/" + p.Digest + ".zip"
			if name == "large" {
				interrupted := *c
				interrupted.API = onlyFirstPart{api}
				interrupted.Parallel = 1
				if _, err := interrupted.Upload(t.Context(), key, p, nil); err == nil {
					t.Fatal("the upload was not interrupted")
				}
			}
			out, err := c.Upload(t.Context(), key, p, nil)
			if err != nil || out.Present || name == "large" && out.Sent != out.Bytes-c.PartSize {
				t.Fatalf("got %+v, %v; want an upload that skips any existing part", out, err)
			}
			if out, err := c.Upload(t.Context(), key, p, nil); err != nil || !out.Present {
				t.Errorf("the second time: %+v, %v", out, err)
			}
			object, err := OpenObject(t.Context(), api, bucket, owner, Ref{Key: key})
			if err != nil || object.Ref.Version == "" {
				t.Fatalf("got %+v, %v; want an object with a version", object, err)
			}
			r, err := Open(object, object.Size, DefaultLimits())
			if err != nil {
				t.Fatal(err)
			}
			if err := r.Verify(p.Digest); err != nil {
				t.Error(err)
			}
			if asm, err := assembly.ReadFS(r.FS()); err != nil || len(asm.Stacks) != 2 {
				t.Errorf("got %v, %v; want 2 stacks", asm, err)
			}
			var asset bytes.Buffer
			if _, err := r.Copy(&asset, "asset.2.txt"); err != nil || name == "large" && !bytes.Equal(asset.Bytes(), body) {
				t.Errorf("the asset: %v", err)
			}
		})
	}
	if _, err := OpenObject(t.Context(), api, bucket, owner, Ref{Key: "none"}); !isNoUpload(err) {
		t.Errorf("got %v, want ErrNoUpload", err)
	}
}

func isNoUpload(err error) bool { return errors.Is(err, ErrNoUpload) }

// onlyFirstPart interrupts an upload after its first part.
type onlyFirstPart struct{ *sdk.Client }

func (o onlyFirstPart) UploadPart(ctx context.Context, in *sdk.UploadPartInput, options ...func(*sdk.Options)) (*sdk.UploadPartOutput, error) {
	if aws.ToInt32(in.PartNumber) > 1 {
		return nil, errors.New("the network is unreachable")
	}
	return o.Client.UploadPart(ctx, in, options...)
}
