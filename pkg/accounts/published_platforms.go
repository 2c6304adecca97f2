package accounts

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ecr"
	ecrtypes "github.com/aws/aws-sdk-go-v2/service/ecr/types"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// An image for several platforms is a tagged index that lists one untagged manifest for each platform. Deleting the tag deletes only the
// index, and the manifests keep their layers.

// indexTypes are the media types of an index.
var indexTypes = []string{"application/vnd.docker.distribution.manifest.list.v2+json", "application/vnd.oci.image.index.v1+json"}

// platformsOf returns the digests of the manifests that the index with a tag lists.
func (i *publishedImages) platformsOf(ctx context.Context, tag string) ([]string, error) {
	out, err := i.client.BatchGetImage(ctx, &ecr.BatchGetImageInput{
		RepositoryName: &i.repository, ImageIds: []ecrtypes.ImageIdentifier{{ImageTag: &tag}}, AcceptedMediaTypes: indexTypes,
	})
	if err != nil {
		return nil, fmt.Errorf("reading image %s in repository %s: %w", tag, i.repository, err)
	}
	var digests []string
	for _, image := range out.Images {
		var index struct {
			Manifests []struct {
				Digest string `json:"digest"`
			} `json:"manifests"`
		}
		if err := json.Unmarshal([]byte(aws.ToString(image.ImageManifest)), &index); err != nil {
			return nil, fmt.Errorf("reading the index of image %s in repository %s: %w", tag, i.repository, err)
		}
		for _, manifest := range index.Manifests {
			digests = append(digests, manifest.Digest)
		}
	}
	return digests, nil
}

// deletePlatform deletes a manifest of a deleted index, unless it has a tag or another index lists it. ECR itself rejects the delete in the
// second case (https://docs.aws.amazon.com/AmazonECR/latest/APIReference/API_ImageFailure.html).
func (i *publishedImages) deletePlatform(ctx context.Context, digest string) error {
	id := ecrtypes.ImageIdentifier{ImageDigest: &digest}
	out, err := i.client.DescribeImages(ctx, &ecr.DescribeImagesInput{RepositoryName: &i.repository, ImageIds: []ecrtypes.ImageIdentifier{id}})
	if _, gone := errors.AsType[*ecrtypes.ImageNotFoundException](err); gone {
		return nil
	}
	if err != nil {
		return fmt.Errorf("reading image %s in repository %s: %w", digest, i.repository, err)
	}
	if len(out.ImageDetails) != 1 || len(out.ImageDetails[0].ImageTags) > 0 {
		return nil
	}
	return i.remove(ctx, id, ecrtypes.ImageFailureCodeImageReferencedByManifestList)
}

// notePlatforms keeps the first reason why manifests have stayed. err may be nil.
func (i *publishedImages) notePlatforms(err error) {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.platformsKept = cmp.Or(i.platformsKept, err)
}

// Warnings reports what Delete has left behind.
func (i *publishedImages) Warnings() diag.Diagnostics {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.platformsKept == nil {
		return nil
	}
	return diag.Diagnostics{{
		Severity: diag.Warning, Code: "image_manifests_kept", Detail: i.platformsKept.Error(),
		Summary: "untagged manifests of a deleted image for several platforms stay in repository " + i.repository,
		Next:    "They cost only their storage. To let gc delete those of further images, allow ecr:BatchGetImage on the repository.",
	}}
}
