//go:build !localonly

package e2e

import (
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"sync"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
)

// platformRepository is a fake ECR repository with images for several platforms.
type platformRepository struct {
	mu sync.Mutex
	// manifests maps the digest of each manifest to the digests that it lists. tags maps each tag to its digest.
	manifests  map[string][]string
	tags       map[string]string
	unreadable bool
}

func (p *platformRepository) serve(operation string, in struct {
	ImageIds []struct{ ImageTag, ImageDigest string }
}) (any, *fakeaws.Error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	digests := slices.Sorted(maps.Keys(p.manifests))
	var tag string
	if len(in.ImageIds) > 0 {
		tag = in.ImageIds[0].ImageTag
		digests = []string{in.ImageIds[0].ImageDigest + p.tags[tag]}
	}
	tagsOf := func(digest string) []string {
		return slices.DeleteFunc(slices.Sorted(maps.Keys(p.tags)), func(tag string) bool { return p.tags[tag] != digest })
	}
	switch {
	case operation == "DescribeImages":
		var details []any
		for _, digest := range digests {
			mediaType := "application/vnd.oci.image.manifest.v1+json"
			if len(p.manifests[digest]) > 0 {
				mediaType = "application/vnd.oci.image.index.v1+json"
			}
			details = append(details, map[string]any{"imageTags": tagsOf(digest), "imagePushedAt": 1, "imageManifestMediaType": mediaType})
		}
		return map[string]any{"imageDetails": details}, nil
	case operation == "BatchGetImage" && p.unreadable:
		return nil, &fakeaws.Error{Code: "AccessDeniedException"}
	case operation == "BatchGetImage":
		var listed []any
		for _, digest := range p.manifests[digests[0]] {
			listed = append(listed, map[string]string{"digest": digest})
		}
		index, _ := json.Marshal(map[string]any{"manifests": listed})
		return map[string]any{"images": []any{map[string]string{"imageManifest": string(index)}}}, nil
	case operation != "BatchDeleteImage":
		return nil, fakeaws.NotImplemented(operation)
	case tag != "" && len(tagsOf(digests[0])) > 1:
		delete(p.tags, tag)
	case slices.Contains(slices.Concat(slices.Collect(maps.Values(p.manifests))...), digests[0]):
		return map[string]any{"failures": []any{map[string]string{"failureCode": "ImageReferencedByManifestList"}}}, nil
	default:
		delete(p.manifests, digests[0])
		maps.DeleteFunc(p.tags, func(_, digest string) bool { return digest == digests[0] })
	}
	return struct{}{}, nil
}

func TestGCDeletesThePlatformsOfAnImageUnlessAnotherImageNeedsThem(t *testing.T) {
	for name, c := range map[string]struct {
		used       string
		unreadable bool
		want       []string
	}{
		"another index lists one":          {"other", false, []string{"amd", "other"}},
		"one has a tag of its own":         {"arm", false, []string{"arm"}},
		"the index has a second tag":       {"index", false, []string{"amd", "arm", "index"}},
		"the permissions of release 0.5.0": {"other", true, []string{"amd", "arm", "other"}},
	} {
		t.Run(name, func(t *testing.T) {
			repository := &platformRepository{
				manifests: map[string][]string{"index": {"amd", "arm"}, "amd": nil, "arm": nil},
				tags:      map[string]string{"unused-image": "index", usedImage: c.used}, unreadable: c.unreadable,
			}
			if c.used == "other" {
				repository.manifests["other"] = []string{"amd"}
			}
			s := newSharedStorage(t, defaultStorage)
			s.cloud.Handle("ecr", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { fakeaws.ServeJSON(w, r, repository.serve) }))
			s.run(command.ExitDone, "deploy --yes --direct")
			result := s.run(command.ExitDone, "gc --direct --delete --yes")
			if c.unreadable {
				result.Has("ecr:BatchGetImage")
			} else {
				result.Lacks("untagged")
			}
			repository.mu.Lock()
			defer repository.mu.Unlock()
			if got := slices.Sorted(maps.Keys(repository.manifests)); !slices.Equal(got, c.want) || len(repository.tags) != 1 {
				t.Errorf("the repository has the manifests %q and the tags %q; want %q and one tag", got, repository.tags, c.want)
			}
		})
	}
}
