//go:build emulators

package conformance

import (
	"archive/zip"
	"bytes"
	"maps"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/rds"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// plain returns functions that create dependencies with plain API calls, for types that have no SDK provider.
func plain(t *testing.T, cfg aws.Config) map[string]func(map[string]any) (string, func() error, error) {
	cfg = cfg.Copy()
	// Drop the SDK middleware, which is meant only for the calls that the provider under test makes.
	cfg.APIOptions = nil
	made := map[string]func(map[string]any) (string, func() error, error){}
	// "Archive" creates a bucket that contains "code.zip", an archive of one file. It returns the bucket's name as the ID.
	made["Archive"] = func(properties map[string]any) (string, func() error, error) {
		client := pathStyle(cfg)
		bucket := sdk.Text(properties["BucketName"])
		if _, err := client.CreateBucket(t.Context(), &s3.CreateBucketInput{Bucket: &bucket}); err != nil {
			return "", nil, err
		}
		var body bytes.Buffer
		archive := zip.NewWriter(&body)
		file, err := archive.Create(sdk.Text(properties["File"]))
		if err == nil {
			_, err = file.Write([]byte(sdk.Text(properties["Text"])))
		}
		if err == nil {
			err = archive.Close()
		}
		if err == nil {
			_, err = client.PutObject(t.Context(), &s3.PutObjectInput{Bucket: &bucket, Key: aws.String("code.zip"), Body: bytes.NewReader(body.Bytes())})
		}
		return bucket, func() error {
			_, err := client.DeleteObject(t.Context(), &s3.DeleteObjectInput{Bucket: &bucket, Key: aws.String("code.zip")})
			if err == nil {
				_, err = client.DeleteBucket(t.Context(), &s3.DeleteBucketInput{Bucket: &bucket})
			}
			return err
		}, err
	}
	made["AWS::RDS::DBProxy"] = func(properties map[string]any) (string, func() error, error) {
		client := rds.NewFromConfig(cfg)
		name := sdk.Text(properties["DBProxyName"])
		_, err := sdk.Submit(t.Context(), client.CreateDBProxy, &rds.CreateDBProxyInput{}, properties, nil)
		return name, func() error {
			return sdk.Err(client.DeleteDBProxy(t.Context(), &rds.DeleteDBProxyInput{DBProxyName: &name}))
		}, err
	}
	maps.Copy(made, plainAPIGateway(t, cfg))
	maps.Copy(made, plainNetwork(t, cfg))
	maps.Copy(made, plainLambda(t, cfg))
	maps.Copy(made, plainFlink(t, cfg))
	return made
}

// present returns the error of a delete call, or nil if that error is NotFound. The SDK may retry a delete that has already succeeded.
func present(err error) error { return sdk.Errors{}.Unless(err, provider.KindNotFound) }
