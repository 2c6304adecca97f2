package lambda

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"io"
	"strconv"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

var layerProperties = []string{"CompatibleArchitectures", "CompatibleRuntimes", "Content", "Description", "LayerName", "LicenseInfo"}

// layerVersion provisions a layer version, which has no unique name, tags or client token. After a lost response, the provider must
// therefore recognize the version that it published by comparing the readable properties and the archive.
func layerVersion() sdk.Kind[*client] {
	return sdk.Kind[*client]{
		Type: "AWS::Lambda::LayerVersion", Identity: sdk.ByMark, CreateOnly: layerProperties,
		Create: func(ctx context.Context, c *call) (string, error) {
			var in lambda.PublishLayerVersionInput
			if err := sdk.Into(c.Properties, &in, nil, layerProperties...); err != nil {
				return "", err
			}
			out, err := c.Client.PublishLayerVersion(ctx, &in)
			if err != nil {
				return "", err
			}
			return aws.ToString(out.LayerVersionArn), nil
		},
		Find: findLayerVersion,
		Read: func(ctx context.Context, c *call) (sdk.Live, error) {
			layer, number, err := layerOf(c.PhysicalID)
			if err != nil {
				return sdk.Live{}, err
			}
			out, err := c.Client.GetLayerVersion(ctx, &lambda.GetLayerVersionInput{LayerName: &layer, VersionNumber: &number})
			if err != nil {
				return sdk.Live{}, err
			}
			properties := sdk.From(c.Type, out, nil)
			delete(properties, "Content") // Lambda does not return the S3 location that it was given.
			properties["LayerName"] = layer
			if known := sdk.Text(c.Known("LayerName")); strings.HasSuffix(known, ":layer:"+layer) {
				properties["LayerName"] = known
			}
			return sdk.Live{Properties: properties, Attributes: map[string]any{"LayerVersionArn": c.PhysicalID}}, nil
		},
		Delete: func(ctx context.Context, c *call) error {
			layer, number, err := layerOf(c.PhysicalID)
			if err != nil {
				return err
			}
			_, err = c.Client.DeleteLayerVersion(ctx, &lambda.DeleteLayerVersionInput{LayerName: &layer, VersionNumber: &number})
			return err
		},
	}
}

// layerOf returns the layer name and the version number from the ARN of a layer version.
func layerOf(arn string) (layer string, number int64, err error) {
	i := strings.LastIndexByte(arn, ':')
	if i < 0 || strings.Count(arn, ":") != 7 {
		return "", 0, sdk.Invalid("the physical ID is not the ARN of a layer version")
	}
	if number, err = strconv.ParseInt(arn[i+1:], 10, 64); err != nil {
		return "", 0, sdk.Invalid("the physical ID is not the ARN of a layer version")
	}
	layer = arn[:i]
	return layer[strings.LastIndexByte(layer, ':')+1:], number, nil
}

// findLayerVersion looks for a layer version that an earlier call of this create has published. Only the layer's newest version is checked,
// because that call would have published the newest.
func findLayerVersion(ctx context.Context, c *call) (sdk.Found, error) {
	name := c.Text("LayerName")
	list, err := c.Client.ListLayerVersions(ctx, &lambda.ListLayerVersionsInput{LayerName: &name})
	if err != nil || len(list.LayerVersions) == 0 {
		return sdk.Found{}, err
	}
	newest := list.LayerVersions[0]
	for _, v := range list.LayerVersions {
		if v.Version > newest.Version {
			newest = v
		}
	}
	live := sdk.From(c.Type, newest, nil)
	for _, property := range []string{"CompatibleArchitectures", "CompatibleRuntimes", "Description", "LicenseInfo"} {
		if !sdk.Same(c.Type, property, live[property], c.Properties[property]) {
			return sdk.Found{}, nil
		}
	}
	out, err := c.Client.GetLayerVersion(ctx, &lambda.GetLayerVersionInput{LayerName: &name, VersionNumber: &newest.Version})
	if err != nil || out.Content == nil {
		return sdk.Found{}, err
	}
	same, err := matchesArchive(ctx, c, aws.ToString(out.Content.CodeSha256), out.Content.CodeSize)
	if err != nil || !same {
		return sdk.Found{}, err
	}
	return sdk.Found{ID: aws.ToString(out.LayerVersionArn)}, nil
}

// matchesArchive reports whether the S3 object in the template has the digest and size of a layer version's archive.
func matchesArchive(ctx context.Context, c *call, digest string, size int64) (bool, error) {
	var in s3.GetObjectInput
	content, _ := c.Properties["Content"].(map[string]any)
	if err := sdk.Into(content, &in, sdk.Renames{"S3Bucket": "Bucket", "S3Key": "Key", "S3ObjectVersion": "VersionId"}, "S3Bucket", "S3Key", "S3ObjectVersion"); err != nil {
		return false, err
	}
	out, err := c.Client.s3.GetObject(ctx, &in)
	if err != nil {
		return false, err
	}
	defer out.Body.Close()
	if out.ContentLength != nil && *out.ContentLength != size {
		return false, nil
	}
	sum := sha256.New()
	if _, err := io.Copy(sum, out.Body); err != nil {
		return false, err
	}
	return base64.StdEncoding.EncodeToString(sum.Sum(nil)) == digest, nil
}
