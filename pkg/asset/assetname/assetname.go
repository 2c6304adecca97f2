// Package assetname finds the names of assets in templates and other documents. The name of an asset is its object key or its image tag.
// The package also names the operations of a deployment that publish its assets.
package assetname

import (
	"encoding/base64"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
)

const (
	// digestLength is the length of the SHA-256, in hex, that the CDK puts into the name of every asset.
	digestLength = 64
	// shortestEncoded is the minimum length of a word that is decoded as Base64 to search it for asset names. Shorter words are not
	// decoded.
	shortestEncoded = 24
)

// Key returns the part of an asset name that appears in every reference to the asset. That is the SHA-256 digest if the name contains one.
// Otherwise it is the base name without extensions, such as "app" for "lib/app.tar.gz". Assets with the same key are treated as the same
// asset.
func Key(name string) string {
	for run := range strings.FieldsFuncSeq(name, notHex) {
		if len(run) >= digestLength {
			return run[len(run)-digestLength:]
		}
	}
	name = path.Base(name)
	if i := strings.IndexByte(name, '.'); i > 0 {
		name = name[:i]
	}
	return name
}

// Set is a set of names to search for. It is safe for concurrent use.
type Set struct {
	// digests and words both map a search string (the result of Key) to the asset names that it stands for. digests has the search strings
	// that are SHA-256 digests, and words has the rest.
	digests, words map[string][]string
}

// NewSet returns the set of the given names.
func NewSet(names []string) Set {
	s := Set{digests: map[string][]string{}, words: map[string][]string{}}
	for _, name := range names {
		if key := Key(name); len(key) == digestLength && !strings.ContainsFunc(key, notHex) {
			s.digests[key] = append(s.digests[key], name)
		} else {
			s.words[key] = append(s.words[key], name)
		}
	}
	return s
}

// In searches the values for the set's asset names, in plain text or in Base64, and returns the names found, sorted. Each value is a
// string or decoded JSON.
func (s Set) In(values ...any) []string {
	if len(s.digests)+len(s.words) == 0 {
		return nil
	}
	found := map[string]bool{}
	for key := range jsonvalue.Keys(values) {
		s.search(key, found)
	}
	for leaf := range jsonvalue.Leaves(values) {
		if text, ok := leaf.(string); ok {
			s.search(text, found)
			s.searchBase64(text, found)
		}
	}
	return slices.Sorted(maps.Keys(found))
}

func (s Set) searchBase64(text string, found map[string]bool) {
	for word := range strings.FieldsFuncSeq(text, notBase64) {
		if len(word) < shortestEncoded {
			continue
		}
		if decoded, err := base64.RawStdEncoding.DecodeString(word); err == nil {
			s.search(string(decoded), found)
		}
	}
}

func (s Set) search(text string, found map[string]bool) {
	for run := range strings.FieldsFuncSeq(text, notHex) {
		for ; len(run) >= digestLength; run = run[1:] {
			for _, name := range s.digests[run[:digestLength]] {
				found[name] = true
			}
		}
	}
	for word, names := range s.words {
		if hasWord(text, word) {
			for _, name := range names {
				found[name] = true
			}
		}
	}
}

// hasWord reports whether word occurs in text with no letter or digit next to it. An escape sequence before the word counts as a separator,
// so `app` is found in `one\napp`.
func hasWord(text, word string) bool {
	for from := 0; from < len(text); from++ {
		i := strings.Index(text[from:], word)
		if i < 0 {
			break
		}
		from += i
		end := from + len(word)
		begins := from == 0 || !alphanumeric(rune(text[from-1])) || from > 1 && text[from-2] == '\\'
		if begins && (end == len(text) || !alphanumeric(rune(text[end]))) {
			return true
		}
	}
	return false
}

func alphanumeric(r rune) bool {
	return r >= '0' && r <= '9' || r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z'
}

func notHex(r rune) bool    { return !(r >= '0' && r <= '9' || r >= 'a' && r <= 'f') }
func notBase64(r rune) bool { return !alphanumeric(r) && r != '+' && r != '/' }

// Union returns the names from all lists, sorted and without duplicates.
func Union(lists ...[]string) []string {
	return collections.SortUnique(slices.Concat(lists...))
}
