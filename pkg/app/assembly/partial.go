package assembly

import (
	"bytes"
	"fmt"
	"path/filepath"
	"slices"
)

// ReadPartial is like Read, but accepts an assembly in which the app has skipped asset bundling for some stacks. It leaves out the assets
// that were not bundled. It also accepts equal names. Before deploying stacks from the result, call [Assembly.Confine].
func ReadPartial(dir string) (*Assembly, error) {
	root, err := filepath.Abs(dir)
	if err != nil {
		return nil, fmt.Errorf("finding the cloud assembly %s: %w", dir, err)
	}
	return read(root, files{}, true)
}

// skipsUnbundled reports whether to skip an asset because the app did not bundle it. Only ReadPartial skips assets. The CDK gives an
// unbundled asset a placeholder hash and the path of its original source files. That path lies outside the assembly, which is how
// skipsUnbundled recognizes the asset.
func (r *reader) skipsUnbundled(manifest string, f fileAsset) bool {
	if !r.partial || f.Source.Path == "" {
		return false
	}
	_, outside := resolve(r.root, filepath.Dir(manifest), f.Source.Path, "")
	return outside != nil
}

// Bundled reports whether the given stacks can be deployed, even if the app skipped bundling for some assets. All assets of these stacks
// must be bundled. No template of these stacks may contain the placeholder hash that the CDK gives to an unbundled asset.
//
// Include the stacks' dependencies in the argument, because the name of an export can be derived from an asset's hash.
func (a *Assembly) Bundled(stacks []*Stack) bool {
	return !slices.ContainsFunc(stacks, a.unbundledTest())
}

// unbundledTest returns a function that reports whether a stack lacks an asset, or has the placeholder of another stack's.
func (a *Assembly) unbundledTest() func(*Stack) bool {
	var placeholders []string
	for _, s := range a.Stacks {
		placeholders = append(placeholders, s.unbundled...)
	}

	return func(s *Stack) bool { return len(s.unbundled) > 0 || a.mayMention(s, placeholders) }
}

// mayMention reports whether a stack's template or one of its nested templates contains one of the texts, or can't be read.
func (a *Assembly) mayMention(s *Stack, texts []string) bool {
	if len(texts) == 0 {
		return false
	}

	mentions := func(template []byte) bool {
		return slices.ContainsFunc(texts, func(text string) bool { return bytes.Contains(template, []byte(text)) })
	}
	if mentions(s.Template) {
		return true
	}

	for _, source := range s.files {
		if !isTemplate(source.path) {
			continue
		}

		path, err := resolve(a.Dir, source.dir, source.path, "")
		if err != nil {
			return true
		}

		nested, err := a.ReadFile(path)
		if err != nil || mentions(nested) {
			return true
		}
	}

	return false
}
