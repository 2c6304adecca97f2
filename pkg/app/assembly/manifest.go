package assembly

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/lib/limits"
)

// SchemaVersion is the newest major version of the cloud assembly schema that this package understands. This version is written by
// aws-cdk-lib 2.280, which uses @aws-cdk/cloud-assembly-schema 56. Each revision of the schema has a new major version, and all older
// revisions can be read (https://github.com/aws/aws-cdk-cli/tree/main/packages/%40aws-cdk/cloud-assembly-schema). A newer revision is read
// too, with a warning in Assembly.Warnings.
const SchemaVersion = 56

// ManifestFile is the name of the manifest inside a cloud assembly.
const ManifestFile = "manifest.json"

// These are the artifact types that this package reads. Other types (cdk:tree, cdk:feature-flag-report) describe the app, not the
// deployment, and are skipped.
const (
	typeStack    = "aws:cloudformation:stack"
	typeAssets   = "cdk:asset-manifest"
	typeAssembly = "cdk:cloud-assembly"
)

// manifest is the content of a cloud assembly's manifest.json. Its artifacts stay in the order in which the CDK app defined them.
type manifest struct {
	revision
	Artifacts ordered[*artifact] `json:"artifacts"`
	Missing   []MissingContext   `json:"missing"`
}

type artifact struct {
	Type               string                   `json:"type"`
	Environment        string                   `json:"environment"`
	DisplayName        string                   `json:"displayName"`
	Dependencies       []string                 `json:"dependencies"`
	Properties         artifactProperties       `json:"properties"`
	Metadata           ordered[[]metadataEntry] `json:"metadata"`
	AdditionalMetadata string                   `json:"additionalMetadataFile"`
}

// UnmarshalJSON implements json.Unmarshaler. An artifact of an unknown type may use the names of our fields for values of another form,
// so only its type and its dependencies have to be readable.
func (a *artifact) UnmarshalJSON(b []byte) error {
	type fields artifact
	err := json.Unmarshal(b, (*fields)(a))
	if err == nil {
		return nil
	}
	var common struct {
		Type         string
		Dependencies []string
	}
	if json.Unmarshal(b, &common) != nil || isKnownArtifact(common.Type) {
		return err
	}
	*a = artifact{Type: common.Type, Dependencies: common.Dependencies}
	return nil
}

// artifactProperties is the "properties" object of an artifact in manifest.json. One struct serves for stacks, asset manifests and nested
// assemblies.
type artifactProperties struct {
	// Properties of a stack artifact.
	TemplateFile          string            `json:"templateFile"`
	StackName             string            `json:"stackName"`
	Parameters            map[string]string `json:"parameters"`
	Tags                  map[string]string `json:"tags"`
	TerminationProtection bool              `json:"terminationProtection"`
	NotificationARNs      []string          `json:"notificationArns"`
	// Properties of an asset manifest artifact.
	File string `json:"file"`
	// Properties of a nested assembly artifact.
	DirectoryName string `json:"directoryName"`
	DisplayName   string `json:"displayName"`
}

type metadataEntry struct {
	Type  string          `json:"type"`
	Data  json.RawMessage `json:"data"`
	Trace json.RawMessage `json:"trace"`
}

// ordered holds the keys and values of a JSON object, in the order in which they appear in the file.
type ordered[T any] []keyValue[T]

type keyValue[T any] struct {
	Key   string
	Value T
}

// UnmarshalJSON implements json.Unmarshaler.
func (o *ordered[T]) UnmarshalJSON(b []byte) error {
	d := json.NewDecoder(bytes.NewReader(b))
	d.UseNumber()
	tok, err := d.Token()
	if err != nil {
		return err
	}
	if tok == nil {
		*o = nil
		return nil
	}
	if tok != json.Delim('{') {
		return fmt.Errorf("expected an object, found %v", tok)
	}
	var out ordered[T]
	for d.More() {
		key, err := d.Token()
		if err != nil {
			return err
		}
		m := keyValue[T]{Key: key.(string)}
		if err := d.Decode(&m.Value); err != nil {
			return fmt.Errorf("%s: %w", m.Key, err)
		}
		out = append(out, m)
	}
	*o = out
	return nil
}

// readManifest reads and checks the manifest of one assembly directory.
func (r *reader) readManifest(dir string) (*manifest, error) {
	path := filepath.Join(dir, ManifestFile)
	var m manifest
	if err := r.readVersioned(path, &m, &m.revision); err != nil {
		if errors.Is(err, fs.ErrNotExist) {
			return nil, r.notAnAssembly(dir)
		}
		return nil, err
	}
	return &m, nil
}

func (r *reader) notAnAssembly(dir string) error {
	d := diag.Diagnostic{
		Severity: diag.Error,
		Code:     "assembly_not_found",
		Summary:  "no cloud assembly in " + dir,
		Detail:   "the directory has no " + ManifestFile,
		Next:     "Give --app a directory that an app has synthesized (cdk.out), or the command that runs the app.",
	}
	if err := r.files.stat(dir); errors.Is(err, fs.ErrNotExist) {
		d.Detail = "the directory does not exist"
	}
	return diag.Diagnostics{d}
}

// readJSON decodes a JSON file. It returns fs.ErrNotExist if the file is missing. It returns all other errors as diagnostics that include
// the file name. For invalid JSON, they also include the line number.
func (r *reader) readJSON(path string, into any) error {
	b, err := r.files.read(path, limits.Document)
	if errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err == nil {
		b, err = input.Text(b)
	}
	if err != nil {
		return unreadable(path, err.Error())
	}
	r.document(path)
	return decodeJSON(path, b, into)
}

// document adds a file to the list that Assembly.Documents returns. It skips duplicates, because stacks can share an asset manifest.
func (r *reader) document(path string) {
	if r.asm != nil && !slices.Contains(r.asm.documents, path) {
		r.asm.documents = append(r.asm.documents, path)
	}
}

func decodeJSON(path string, text []byte, into any) error {
	if err := input.Decode(text, into); err != nil {
		return unreadable(path, err.Error())
	}
	return nil
}

func unreadable(path, why string) error {
	return diag.Diagnostics{{
		Severity: diag.Error,
		Code:     "invalid_assembly",
		Summary:  "cannot read " + path,
		Detail:   why,
		Next:     "Synthesize the app again, or correct the file if it was written by hand.",
	}}
}

// resolve resolves a path from a manifest against dir, the manifest's directory. The result must be inside root, so that a manifest can't
// make Slipway read or upload a file outside the assembly. The boundary is root instead of dir because a nested assembly refers to assets
// in its parent's directory. A backslash is a separator on every system, because the CDK writes it on Windows.
func resolve(root, dir, path, what string) (string, error) {
	refuse := func(why string) error {
		return diag.Diagnostics{{
			Severity: diag.Error,
			Code:     "invalid_assembly",
			Summary:  fmt.Sprintf("%s lies outside of the cloud assembly", what),
			Detail:   fmt.Sprintf("%q %s", path, why),
			Next:     "Synthesize the app into one directory, with asset staging on. If the last command has bundled only some stacks, synthesize the whole app first.",
		}}
	}

	slashed := strings.ReplaceAll(path, `\`, "/")
	switch {
	case path == "":
		return "", diag.Diagnostics{{Severity: diag.Error, Code: "invalid_assembly", Summary: what + " has no path", Next: "Synthesize the app again."}}
	case filepath.IsAbs(path), strings.HasPrefix(slashed, "/"):
		return "", refuse("is an absolute path")
	}

	full := filepath.Join(dir, filepath.FromSlash(slashed))
	rel, err := filepath.Rel(root, full)
	if err != nil || !filepath.IsLocal(rel) {
		return "", refuse("leads out of " + root)
	}
	return full, nil
}
