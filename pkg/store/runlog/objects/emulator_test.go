//go:build emulators

package objects_test

import (
	"crypto/rand"
	"encoding/hex"
	"testing"

	sdk "github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/slipway-cdk/slipway/internal/emulators"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/runlog/objects"
	"github.com/slipway-cdk/slipway/pkg/store/runlog/runlogtest"
)

func TestTheRunLogInAnS3BucketKeepsTheContractOnAnEmulator(t *testing.T) {
	client := s3store.NewClient(emulators.Config(t), "")
	runlogtest.Run(t, func(t *testing.T) runlog.Store {
		var b [8]byte
		_, _ = rand.Read(b[:]) // never fails
		name := "slipway-test-" + hex.EncodeToString(b[:])
		if _, err := client.CreateBucket(t.Context(), &sdk.CreateBucketInput{Bucket: &name}); err != nil {
			t.Fatalf("creating a bucket: %v", err)
		}
		return &objects.Store{Objects: &s3store.Store{Client: client, Bucket: name}}
	})
}
