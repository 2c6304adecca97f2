package assembly

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
)

// assetManifest is the content of {stack}.assets.json. It has the same schema version as manifest.json.
type assetManifest struct {
	revision
	Files        ordered[fileAsset]  `json:"files"`
	DockerImages ordered[imageAsset] `json:"dockerImages"`
}

type fileAsset struct {
	DisplayName string `json:"displayName"`
	Source      struct {
		Path       string   `json:"path"`
		Packaging  string   `json:"packaging"`
		Symlinks   string   `json:"symlinks"`
		Executable []string `json:"executable"`
	} `json:"source"`
	Destinations ordered[destination] `json:"destinations"`
}

type imageAsset struct {
	DisplayName  string               `json:"displayName"`
	Source       map[string]any       `json:"source"`
	Destinations ordered[destination] `json:"destinations"`
}

type destination struct {
	BucketName     string `json:"bucketName"`
	ObjectKey      string `json:"objectKey"`
	RepositoryName string `json:"repositoryName"`
	ImageTag       string `json:"imageTag"`
	Region         string `json:"region"`
	AssumeRoleARN  string `json:"assumeRoleArn"`
}

// assets returns the assets that one asset manifest lists. It omits stack templates, which need no upload because Slipway reads them
// directly from the cloud assembly.
func (r *reader) assets(dir, file string, s *Stack) ([]Asset, error) {
	path, err := resolve(r.root, dir, file, "the asset manifest")
	if err != nil {
		return nil, err
	}
	var m assetManifest
	if err := r.readVersioned(path, &m, &m.revision); err != nil {
		if errors.Is(err, fs.ErrNotExist) {
			return nil, diag.Diagnostics{{
				Severity: diag.Error,
				Code:     "invalid_assembly",
				Summary:  "the asset manifest is missing",
				Detail:   path + " does not exist",
				Next:     "Synthesize the app again, or copy the whole cloud assembly.",
			}}
		}
		return nil, err
	}
	if err := r.noteUnknownAssets(path, s); err != nil {
		return nil, err
	}
	var out []Asset
	// In a newer manifest, an asset that can't be read may be of a new kind. That concerns only the deploys of its stack.
	add := func(a Asset, err error) error {
		switch {
		case err == nil:
			out = append(out, a)
		case r.newer == nil:
			return err
		default:
			r.refuse(s, "the asset "+label(a)+" is of a kind that this Slipway can't publish", texts.JoinNonEmpty(": ", diag.From(err)[0].Summary, diag.From(err)[0].Detail))
		}
		return nil
	}
	for _, f := range m.Files {
		if source := f.Value.Source; source.Packaging != "zip" && len(source.Executable) == 0 {
			for _, d := range f.Value.Destinations {
				if s.files == nil {
					s.files = map[string]fileSource{}
				}
				s.files[d.Value.ObjectKey] = fileSource{dir: filepath.Dir(path), path: source.Path}
			}
		}
		if isTemplate(f.Value.Source.Path) {
			continue
		}
		if r.skipsUnbundled(path, f.Value) {
			s.unbundled = append(s.unbundled, f.Key)
			continue
		}
		if err := add(r.fileAsset(path, f.Key, f.Value)); err != nil {
			return nil, err
		}
	}
	for _, i := range m.DockerImages {
		if err := add(r.imageAsset(path, i.Key, i.Value)); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// isTemplate reports whether a file is the template of a stack that Slipway deploys. The template of a Service Catalog product or of a
// stack set is an ordinary asset, because AWS reads it from the bucket.
func isTemplate(path string) bool {
	if strings.HasSuffix(path, ".product.template.json") || strings.HasSuffix(path, ".stackset.template.json") {
		return false
	}
	return strings.HasSuffix(path, ".template.json") || strings.HasSuffix(path, ".template.yaml")
}

func (r *reader) fileAsset(manifest, id string, f fileAsset) (Asset, error) {
	a := Asset{
		ID:           id,
		Kind:         AssetFile,
		DisplayName:  f.DisplayName,
		Packaging:    f.Source.Packaging,
		Executable:   f.Source.Executable,
		Destinations: destinations(f.Destinations),
	}
	switch a.Packaging {
	case "":
		a.Packaging = "file"
	case "file":
	case "zip":
		// Schema 56 has only one other value, FOLLOW_INTERNAL_REJECT_EXTERNAL. An unknown value may be a restriction too.
		a.RejectExternalLinks = f.Source.Symlinks != "" && f.Source.Symlinks != "FOLLOW_ALL"
	default:
		return a, badAsset(id, fmt.Sprintf("its packaging %q is neither file nor zip", a.Packaging))
	}
	if len(a.Executable) > 0 {
		// A command generates this asset. The file that it produces is uploaded as it is, and never zipped.
		a.Manifest = manifest
		a.Packaging = "file"
		a.Path = filepath.Join(r.root, fmt.Sprintf("made.%x", sha256.Sum256([]byte(id))))
	} else {
		var err error
		if a.Path, err = resolve(r.root, filepath.Dir(manifest), f.Source.Path, "the source of asset "+label(a)); err != nil {
			return a, err
		}
	}
	for _, d := range a.Destinations {
		if d.Bucket == "" || d.Key == "" {
			return a, badAsset(id, fmt.Sprintf("its destination %q names no bucket or no key", d.ID))
		}
	}
	return a, nil
}

func (r *reader) imageAsset(manifest, id string, i imageAsset) (Asset, error) {
	dir := filepath.Dir(manifest)
	a := Asset{
		Manifest:     manifest,
		ID:           id,
		Kind:         AssetImage,
		DisplayName:  i.DisplayName,
		Destinations: destinations(i.Destinations),
		Image:        i.Source,
	}
	if list, ok := i.Source["executable"].([]any); ok {
		for _, v := range list {
			s, ok := v.(string)
			if !ok {
				return a, badAsset(id, "its executable is not a list of strings")
			}
			a.Executable = append(a.Executable, s)
		}
	}
	var err error
	if archive := archived(a.Executable); archive != "" {
		a.Path, err = r.archive(dir, archive, "the archive of image asset "+label(a))
	} else if source, ok := i.Source["directory"].(string); ok && len(a.Executable) == 0 {
		a.Path, err = resolve(r.root, dir, source, "the source of image asset "+label(a))
	} else if len(a.Executable) == 0 {
		return a, badAsset(id, "its source names neither a directory nor a command")
	}
	if err != nil {
		return a, err
	}
	for _, d := range a.Destinations {
		if d.Repository == "" || d.Tag == "" {
			return a, badAsset(id, fmt.Sprintf("its destination %q names no repository or no tag", d.ID))
		}
	}
	return a, nil
}

func destinations(in ordered[destination]) []Destination {
	out := make([]Destination, 0, len(in))
	for _, d := range in {
		out = append(out, Destination{
			ID:            d.Key,
			Bucket:        d.Value.BucketName,
			Key:           d.Value.ObjectKey,
			Repository:    d.Value.RepositoryName,
			Tag:           d.Value.ImageTag,
			Region:        destinationRegion(d.Value.Region),
			AssumeRoleARN: d.Value.AssumeRoleARN,
		})
	}
	return out
}

// destinationRegion normalizes the region of a destination, unless it has a placeholder such as ${AWS::Region}.
func destinationRegion(region string) string {
	if strings.Contains(region, "${") {
		return region
	}
	return partition.Region(region)
}

func badAsset(id, why string) error {
	return diag.Diagnostics{{
		Severity: diag.Error,
		Code:     "asset_unusable",
		Summary:  "the asset " + id + " cannot be used",
		Detail:   why,
		Next:     "Synthesize the app again.",
	}}
}

// label returns the name by which error messages refer to an asset: its display name, or else its ID.
func label(a Asset) string {
	return cmp.Or(a.DisplayName, a.ID)
}

// annotations reads a stack's metadata. It collects the constructs' messages, such as those from Annotations.of(…).addWarning, and the
// stack tags that appear only there. It adds an error message if the stack passes assets through template parameters, a legacy mechanism.
func (r *reader) annotations(dir string, s *Stack, a *artifact) error {
	metadata := a.Metadata
	if a.AdditionalMetadata != "" {
		path, err := resolve(r.root, dir, a.AdditionalMetadata, "the metadata file")
		if err != nil {
			return err
		}
		var more ordered[[]metadataEntry]
		switch err := r.readJSON(path, &more); {
		case errors.Is(err, fs.ErrNotExist):
			// A deploy can proceed without the missing metadata file. Warn anyway, because the file may have contained an error annotation.
			s.Messages = append(s.Messages, Message{
				Level: LevelWarning,
				Path:  "/" + s.DisplayName,
				Text:  a.AdditionalMetadata + " is missing from the cloud assembly: annotations of this stack may be incomplete",
			})
		case err != nil:
			return err
		}
		metadata = append(metadata[:len(metadata):len(metadata)], more...)
	}
	s.Constructs = constructsOf(metadata)
	for _, at := range metadata {
		for _, e := range at.Value {
			if r.report.replaces(e.Type) {
				continue
			}
			switch e.Type {
			case "aws:cdk:info":
				s.Messages = append(s.Messages, Message{Level: LevelInfo, Path: at.Key, Text: text(e.Data)})
			case "aws:cdk:warning":
				s.Messages = append(s.Messages, Message{Level: LevelWarning, Path: at.Key, Text: text(e.Data)})
			case "aws:cdk:error":
				s.Messages = append(s.Messages, Message{Level: LevelError, Path: at.Key, Text: text(e.Data)})
			case "aws:cdk:asset":
				s.Messages = append(s.Messages, Message{Level: LevelError, Path: at.Key,
					Text: "the stack passes assets by parameters, as the legacy stack synthesizer does; use the DefaultStackSynthesizer"})
			case "aws:cdk:stack-tags":
				s.addTags(e.Data)
			}
		}
	}
	return nil
}

// text returns the message of an annotation. If the app supplied a value other than a string, it returns the value as JSON.
func text(data json.RawMessage) string {
	var s string
	if json.Unmarshal(data, &s) == nil {
		return s
	}
	return string(data)
}

// addTags adds the stack tags that older CDK versions store in metadata. The oldest versions capitalize the JSON field names. Tags in the
// stack's own properties take precedence.
func (s *Stack) addTags(data json.RawMessage) {
	var tags []struct {
		Key, Value string // encoding/json matches "key" and "Key" alike
	}
	if json.Unmarshal(data, &tags) != nil {
		return
	}
	for _, t := range tags {
		if _, ok := s.Tags[t.Key]; ok {
			continue
		}
		if s.Tags == nil {
			s.Tags = map[string]string{}
		}
		s.Tags[t.Key] = t.Value
	}
}
