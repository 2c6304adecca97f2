package sim

import (
	"archive/zip"
	"bytes"
	"crypto/sha256"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"testing/fstest"

	"github.com/slipway-cdk/slipway/pkg/controlplane/upload"
)

// object is a JSON object.
type object = map[string]any

// cloudAssembly is the output of a synthesis, in memory.
type cloudAssembly fstest.MapFS

func (a cloudAssembly) add(name string, body []byte) { a[name] = &fstest.MapFile{Data: body} }

// artifactID returns the artifact ID of the named stack in a cloud assembly.
func (e environment) artifactID(name string) string {
	return strings.ReplaceAll(e.qualify(name), ":", "-")
}

// dependenciesAmong returns the names of the stacks in the list that s depends on.
func (s *stack) dependenciesAmong(stacks []*stack) (names []string) {
	for _, other := range stacksIn(s.env, stacks) {
		if slices.Contains(s.dependsOn, other.name) {
			names = append(names, other.name)
		}
	}
	return names
}

// synthesize returns the cloud assembly for the current version of the given stacks. In a third of the simulations, each stack has an
// asset.
func (w *world) synthesize(stacks []*stack) cloudAssembly {
	files := cloudAssembly{}
	artifacts := object{}
	for _, s := range stacks {
		id := s.env.artifactID(s.name)
		dependencies := []string{}
		for _, name := range s.dependenciesAmong(stacks) {
			dependencies = append(dependencies, s.env.artifactID(name))
		}
		if w.seed%3 == 0 {
			artifacts[id+".assets"] = object{"type": "cdk:asset-manifest", "properties": object{"file": files.addAsset("code-" + id)}}
			dependencies = append(dependencies, id+".assets")
		}
		artifacts[id] = object{
			"type":         "aws:cloudformation:stack",
			"environment":  "aws://" + s.env.account + "/" + s.env.region,
			"dependencies": dependencies,
			"properties":   object{"stackName": s.name, "templateFile": files.addTemplates(s)},
		}
	}
	files.add("manifest.json", []byte(encodeJSON(object{"version": "48.0.0", "artifacts": artifacts})))
	return files
}

// addTemplates adds the templates of a stack and its nested stacks, and returns the file name of the stack's own template.
func (a cloudAssembly) addTemplates(s *stack) string {
	if s.child != nil {
		a.addTemplates(s.child)
	}
	for _, inner := range s.descendants {
		if inner.customTemplate != nil {
			a.addTemplates(inner)
		}
	}
	body, key := s.template()
	a.add(path.Base(key), body)
	return path.Base(key)
}

// addAsset adds a file asset, and returns the name of its manifest.
func (a cloudAssembly) addAsset(id string) string {
	a.add(id, []byte(id))
	a.add(id+".json", []byte(encodeJSON(object{"version": "48.0.0", "files": object{id: object{
		"source":       object{"path": id, "packaging": "file"},
		"destinations": object{"current": object{"bucketName": "assets", "objectKey": id}},
	}}})))
	return id + ".json"
}

// addIndex adds the index file that the CLI includes in an upload. It returns the digest of the index, which is used as the archive's
// name.
func (a cloudAssembly) addIndex() string {
	index := upload.Index{Version: 1}
	for _, name := range slices.Sorted(maps.Keys(a)) {
		body := a[name].Data
		index.Files = append(index.Files, upload.Entry{Path: name, Size: int64(len(body)), SHA256: digestOf(body), Mode: 0o644})
	}
	body := []byte(encodeJSON(index))
	a.add(upload.IndexFile, body)
	return digestOf(body)
}

// archive returns the assembly as a zip archive. It is not compressed, which saves time.
func (a cloudAssembly) archive() []byte {
	var out bytes.Buffer
	z := zip.NewWriter(&out)
	for _, name := range slices.Sorted(maps.Keys(a)) {
		header := &zip.FileHeader{Name: name}
		header.SetMode(0o644)
		must(must(z.CreateHeader(header)).Write(a[name].Data))
	}
	return must(&out, z.Close()).Bytes()
}

func digestOf(body []byte) string { return fmt.Sprintf("%x", sha256.Sum256(body)) }

// must returns value, or panics on an error. It is for calls that bypass fault injection, where an error means a bug in the simulation.
func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
