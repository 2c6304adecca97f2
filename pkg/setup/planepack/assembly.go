package planepack

import (
	"crypto/sha256"
	"embed"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// synthesized has the files of the control plane's cloud assembly, which `make plane-template` writes. Each has the suffix .in, a first
// line that marks it as generated, and placeholders such as @@release@@. The others are architecture, template for the template's hash, and
// the name of each function for the hash of its archive.
//
//go:embed synthesized/*.in
var synthesized embed.FS

const (
	templateFile = "SlipwayControlPlane.template.json"
	manifestFile = "manifest.json"
)

// WriteAssembly writes the control plane's cloud assembly to dir, with the functions in the directory archives. release is the version that
// the control plane reports. The manifest is written last, so an interrupted call leaves no assembly that can be read.
func WriteAssembly(dir, archives, release string) error {
	architecture, err := ArchitectureOf(archives)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	// The release is in the descriptor, which is a JSON document within a string of the template.
	values := []string{"@@architecture@@", string(architecture), "@@release@@", escaped(escaped(release))}
	for _, name := range Functions() {
		hash, err := stage(archivePath(archives, name), dir)
		if err != nil {
			return fmt.Errorf("copying the archive of function %s: %w", name, err)
		}
		values = append(values, "@@"+name+"@@", hash)
	}
	template, err := filled(templateFile, values)
	if err != nil {
		return err
	}
	values = append(values, "@@template@@", fmt.Sprintf("%x", sha256.Sum256(template)))
	for _, name := range []string{templateFile, "SlipwayControlPlane.assets.json", "SlipwayControlPlane.metadata.json", manifestFile} {
		content, err := filled(name, values)
		if err == nil {
			err = os.WriteFile(filepath.Join(dir, name), content, 0o644)
		}
		if err != nil {
			return fmt.Errorf("writing the control plane's assembly: %w", err)
		}
	}
	return nil
}

// stage copies an archive into the assembly under the name that the CDK would give it, and returns its hash.
func stage(archive, dir string) (hash string, err error) {
	content, err := os.ReadFile(archive)
	if err != nil {
		return "", err
	}
	hash = fmt.Sprintf("%x", sha256.Sum256(content))
	return hash, os.WriteFile(filepath.Join(dir, "asset."+hash+".zip"), content, 0o644)
}

// filled returns a file of the assembly. values has each placeholder, followed by its value.
func filled(name string, values []string) ([]byte, error) {
	content, err := fs.ReadFile(synthesized, "synthesized/"+name+".in")
	_, body, _ := strings.Cut(string(content), "\n")
	return []byte(strings.NewReplacer(values...).Replace(body)), err
}

// escaped returns a text as it appears between the quotes of a JSON string.
func escaped(text string) string {
	quoted, _ := json.Marshal(text) // A string can always be encoded.
	return string(quoted[1 : len(quoted)-1])
}
