//go:build outsidedata

package comparison

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	// word matches an IP address, or a series of letters and digits.
	word = regexp.MustCompile(`\d+\.\d+\.\d+\.\d+|[A-Za-z0-9]+`)
	// accidental matches a run ID, a time, a duration and a UUID.
	accidental = regexp.MustCompile(`\d{8}T\d{9}Z-[0-9a-f]{8}|(\d{4}-\d\d-\d\d[T ])?\d\d:\d\d:\d\d(\.\d+)?|\b1\d{12}\b|\b\d+\.\d s\b|[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`)
	digest     = regexp.MustCompile(`^[0-9a-f]{16,}$`)
	// templateField matches the path of a template's digest, which covers no generated value.
	templateField = regexp.MustCompile(`\.template\w*$`)
	// masks matches generated words that only punctuation separates. A generated value may have any number of them.
	masks = regexp.MustCompile(`\x00([^A-Za-z0-9 ]*\x00)*`)
)

// ignored matches the paths of the values that differ by chance.
var ignored = regexp.MustCompile(strings.Join([]string{
	`\.(durationMs|waitedMs)$`,
	// The ID of the process, and the random keys of secrets in the vault.
	`request\.json \.holder$`, `request\.json .*\.(defaults|noEcho)\.\w+$`,
	// A sealed value has a random nonce.
	`sidecar\.json .*\.masked\..*\.(~values|@)$`,
	// How many waves a run has, and so how often it saves the state, depends on the speed of the machine.
	`\.(waves|decision)$`, `sidecar\.json \.(previous|assets\.stateDigests)$`,
}, "|"))

// newKeys are the keys that release 0.12.0 lacks. They are compared only if the earlier program has them.
var newKeys = []string{"advised", "inUseAdvised", "leftover"}

// words is a set of words.
type words map[string]bool

func (w words) add(text string) {
	for _, found := range word.FindAllString(text, -1) {
		w[found] = true
	}
}

func (w words) addFiles(t *testing.T, dir string) {
	err := filepath.WalkDir(dir, func(name string, entry fs.DirEntry, err error) error {
		// No command reads the contents of an asset, and an archive has almost every short word.
		if err != nil || entry.IsDir() || strings.HasPrefix(name, filepath.Join(dir, "asset.")) {
			return err
		}
		text, err := os.ReadFile(name)
		w.add(string(text))
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// addGenerated adds the words of the physical IDs and attributes in a stack's state. An attribute also counts as one word, because the
// sandbox generates some from a pattern, and those have no common form.
func (w words) addGenerated(state string) {
	var record struct {
		Resources map[string]struct {
			PhysicalID             string
			Properties, Attributes map[string]any
		}
	}
	_ = json.Unmarshal([]byte(state), &record) // Damaged state shows as a difference.
	for _, r := range record.Resources {
		w.add(fmt.Sprint(r.PhysicalID, " ", slices.Collect(maps.Values(r.Attributes))))
		for name, value := range r.Attributes {
			if text, _ := value.(string); r.Properties[name] == nil && len(text) >= 8 {
				w[text] = true
			}
		}
	}
}

// matcher compares the documents of two outcomes.
type matcher struct {
	// generated has the words that only one of the two sandboxes has, and that the app does not have.
	generated words
	// hashesGenerated is true in a document whose digests may cover generated values.
	hashesGenerated bool
	found           []string
}

// differences describes how the outcome of this program differs from that of the earlier one. given has the words of the app.
func differences(was, is *outcome, given words) []string {
	m := matcher{generated: words{}}
	for _, side := range []words{was.sandbox, is.sandbox} {
		for w := range side {
			m.generated[w] = was.sandbox[w] != is.sandbox[w] && !given[w]
		}
	}
	if was.exitCode != is.exitCode {
		m.differ("exit code", was.exitCode, is.exitCode)
	}
	// The output comes first, because it is the easiest to understand.
	names := slices.Concat([]string{"stdout", "stderr"}, slices.Sorted(maps.Keys(was.documents)), slices.Sorted(maps.Keys(is.documents)))
	for i, name := range names {
		if slices.Index(names, name) == i {
			m.hashesGenerated = !strings.HasSuffix(name, "/request.json") && !strings.HasSuffix(name, "/view.json") && name != "stdout"
			m.compare(name+" ", was.documents[name], is.documents[name])
		}
	}
	return m.found
}

func (m *matcher) differ(path string, was, is any) {
	show := func(v any) string {
		text, _ := json.Marshal(v) // It was decoded from JSON.
		return fmt.Sprintf("%.400s", text)
	}
	m.found = append(m.found, fmt.Sprintf("%s\n  before: %s\n  now:    %s", path, show(was), show(is)))
}

func (m *matcher) compare(path string, was, is any) {
	if reflect.DeepEqual(was, is) || ignored.MatchString(path) {
		return
	}
	switch was := was.(type) {
	case map[string]any:
		if is, ok := is.(map[string]any); ok {
			m.compareObjects(path, was, is)
			return
		}
	case []any:
		if is, ok := is.([]any); ok {
			m.compareLists(path, was, is)
			return
		}
	case string:
		if is, ok := is.(string); ok && m.sameText(path, was, is) {
			return
		}
	case json.Number:
		if is, ok := is.(json.Number); ok && m.sameText(path, was.String(), is.String()) {
			return
		}
	}
	m.differ(path, was, is)
}

// compareLists reports only the first item that differs if the lengths differ, because the items after it have probably just moved.
func (m *matcher) compareLists(path string, was, is []any) {
	found := len(m.found)
	for i := range max(len(was), len(is)) {
		item := fmt.Sprintf("%s[%d]", path, i)
		switch {
		case i >= len(was):
			m.differ(item, nil, is[i])
		case i >= len(is):
			m.differ(item, was[i], nil)
		default:
			m.compare(item, was[i], is[i])
		}
		if len(was) != len(is) && len(m.found) > found {
			return
		}
	}
}

func (m *matcher) compareObjects(path string, was, is map[string]any) {
	// A diagnostic or a failure may have got a code. One that had a code must keep it.
	_, isProblem := was["summary"]
	var added []string
	for _, key := range slices.Sorted(maps.Keys(is)) {
		mayBeNew := (isProblem && key == "code") || slices.Contains(newKeys, key)
		if _, had := was[key]; !had && !mayBeNew {
			added = append(added, key)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(was)) {
		value, has := is[key]
		if !has {
			// A key may have a generated part.
			if i := slices.IndexFunc(added, func(other string) bool { return m.sameText(path, key, other) }); i >= 0 {
				value = is[added[i]]
				added = slices.Delete(added, i, i+1)
			}
		}
		m.compare(path+"."+key, was[key], value)
	}
	for _, key := range added {
		m.compare(path+"."+key, nil, is[key])
	}
}

// sameText reports whether two texts differ only by chance.
func (m *matcher) sameText(path, was, is string) bool {
	withoutChance := func(text string) string { return accidental.ReplaceAllString(text, "?") }
	return m.sameWords(path, withoutChance(was), withoutChance(is)) ||
		m.sameWords(path, withoutChance(m.withoutAttributes(was)), withoutChance(m.withoutAttributes(is)))
}

func (m *matcher) withoutAttributes(text string) string {
	longest := ""
	for w, generated := range m.generated {
		if generated && len(w) > max(len(longest), 7) && strings.Contains(text, w) {
			longest = w
		}
	}
	if longest == "" {
		return text
	}
	return m.withoutAttributes(strings.ReplaceAll(text, longest, "?"))
}

// sameWords reports whether two texts differ only in generated words.
func (m *matcher) sameWords(path, was, is string) bool {
	if was == is {
		return true
	}
	ignoreDigests := m.hashesGenerated && !templateField.MatchString(path)
	isGenerated := func(w string) bool {
		return m.generated[w] || isEndOfUUID(w) || (ignoreDigests && digest.MatchString(w))
	}
	mask := func(text string) string {
		return masks.ReplaceAllString(word.ReplaceAllStringFunc(text, func(w string) string {
			if isGenerated(w) {
				return "\x00"
			}
			return w
		}), "\x00")
	}
	if mask(was) == mask(is) {
		return true
	}
	// A short generated word can also occur elsewhere, and is then not known as generated.
	sameWord := func(a, b string) bool { return a == b || isGenerated(a) || isGenerated(b) }
	return word.ReplaceAllString(was, "w") == word.ReplaceAllString(is, "w") &&
		slices.EqualFunc(word.FindAllString(was, -1), word.FindAllString(is, -1), sameWord)
}

// isEndOfUUID recognizes what some templates cut out of AWS::StackId for a name. The plan of a new stack has an ID that no sandbox gets.
func isEndOfUUID(w string) bool {
	return len(w) == 12 && strings.Trim(w, "0123456789abcdef") == "" && strings.ContainsAny(w, "abcdef")
}

func TestOnlyChanceAndNewCodesAreIgnored(t *testing.T) {
	for _, c := range []struct {
		name, was, is string
		same          bool
	}{
		{"a run ID and a time", `["20261231T120713605Z-6caaf5ab at 2026-12-31T12:07:13.6Z"]`, `["20270101T000000000Z-00000000 at 2027-01-01T00:00:00Z"]`, true},
		{"a generated name", `{"vpc-0a1": "delete vpc-0a1"}`, `{"vpc-0b2": "delete vpc-0b2"}`, true},
		{"a word beside a generated name", `["delete vpc-0a1"]`, `["retain vpc-0b2"]`, false},
		{"a value of the app", `["blue"]`, `["green"]`, false},
		{"a new code", `{"summary": "s"}`, `{"summary": "s", "code": "c"}`, true},
		{"another code", `{"summary": "s", "code": "b"}`, `{"summary": "s", "code": "c"}`, false},
		{"a lost code", `{"summary": "s", "code": "c"}`, `{"summary": "s"}`, false},
		{"a new code of something else", `{"message": "m"}`, `{"message": "m", "code": "c"}`, false},
		{"another new key", `{"summary": "s"}`, `{"summary": "s", "next": "n"}`, false},
		{"new data of advice", `{"summary": "s"}`, `{"summary": "s", "advised": [{"path": "diff"}]}`, true},
		{"lost data of advice", `{"summary": "s", "advised": [{"path": "diff"}]}`, `{"summary": "s"}`, false},
		{"another order", `[{"summary": "a"}, {"summary": "b"}]`, `[{"summary": "b"}, {"summary": "a"}]`, false},
		{"another account", `["123456789012"]`, `["210987654321"]`, false},
		{"a further line", "a\n", "a\nb\n", false},
		{"a digest in the output", `["0123456789abcdef"]`, `["fedcba9876543210"]`, false},
	} {
		was := &outcome{documents: map[string]any{"stdout": decode([]byte(c.was))}, sandbox: words{"vpc": true, "0a1": true, "blue": true}}
		is := &outcome{documents: map[string]any{"stdout": decode([]byte(c.is))}, sandbox: words{"vpc": true, "0b2": true, "green": true}}
		if found := differences(was, is, words{"blue": true, "green": true}); (len(found) == 0) != c.same {
			t.Errorf("%s: the differences are %q", c.name, found)
		}
	}
}
