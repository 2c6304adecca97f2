// Package moves describes the file in which an app records the resources that it has renamed or moved, and what the state bucket remembers
// of the moves that were applied. It does no I/O.
//
// # Terms
//
//   - An entry is a line of the file. It has an old and a new address, whose stacks are named relative to their Stage. An address names
//     a resource, a construct or a stack, and stands for everything at or below it.
//   - A rule is an entry in one Stage, account and region, with the real names of its stacks.
//   - A chain is a series of entries of which each starts where the one before it ends.
//   - A link leads from an earlier address of one resource, along a chain, to the first address that the app has. It is expanded if an entry
//     names only a construct or a stack around the resource.
//   - A move is due if the state has a link's source, and the app has only its target. Package refactoring decides that, and applies it.
package moves

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/tailscale/hujson"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

// FileName is the name of the file, beside cdk.json and at the root of a cloud assembly.
const FileName = "slipway.moves.json"

// FileVersion is the version of a file with an entry for a construct or a stack, or with a *. Release 0.6.0 refuses any version field.
const FileVersion = 2

// Entry says that something has a new address. An address is STACK, STACK/PATH with a construct path, or STACK.ID with a logical ID. One *
// in STACK stands for the same text on both sides.
type Entry struct {
	From string `json:"from"`
	To   string `json:"to"`
}

func (e Entry) String() string { return e.From + " to " + e.To }

// Line returns the entry as the file has it.
func (e Entry) Line() string {
	quote := func(text string) []byte {
		quoted, _ := json.Marshal(text) // A string can always be encoded.
		return quoted
	}
	return fmt.Sprintf(`{ "from": %s, "to": %s }`, quote(e.From), quote(e.To))
}

// HasWildcard reports whether the entry's stacks have a *.
func (e Entry) HasWildcard() bool {
	stack, _ := cutStack(e.From)
	return strings.Contains(stack, "*")
}

// ForStacks returns the entry with other names for its two stacks.
func (e Entry) ForStacks(from, to string) Entry {
	_, source := cutStack(e.From)
	_, target := cutStack(e.To)
	return Entry{From: from + source, To: to + target}
}

// cutStack divides an address after its first name. The rest begins with its separator.
func cutStack(address string) (stack, rest string) {
	i := strings.IndexByte(address, '/')
	if i < 0 {
		i = strings.IndexAny(address, "~.")
	}
	if i < 0 {
		return address, ""
	}
	return address[:i], address[i:]
}

var addressForm = lazy.Regexp(`^[^./\s]+\.[A-Za-z0-9]+$|^[^/]+(/[^/]+)+$|^[A-Za-z*][\w*-]*$`)

// Parse returns the entries of a file, which may have comments and trailing commas. The error is a diag.Diagnostics.
func Parse(body []byte) ([]Entry, error) {
	var file struct {
		Version int     `json:"version"`
		Moves   []Entry `json:"moves"`
	}
	text, err := input.JSON(body)
	if err == nil {
		err = input.DuplicateField(body)
	}
	if err == nil {
		err = input.DecodeKnown(text, &file)
	}
	if err == nil && (file.Version < 0 || file.Version > FileVersion) {
		err = fmt.Errorf("it has format version %d, and this release of Slipway reads up to %d", file.Version, FileVersion)
	}
	for i, e := range file.Moves {
		if problem := e.Check(); err == nil && problem != nil {
			err = fmt.Errorf("move %d: %w", i+1, problem)
		}
	}
	if err != nil {
		return nil, Unreadable(err)
	}
	return file.Moves, nil
}

// Unreadable returns the error for a file that can't be used.
func Unreadable(why error) error {
	return diag.Diagnostics{{
		Severity: diag.Error, Code: "invalid_moves", Summary: FileName + " can't be read", Detail: why.Error(),
		Next: `Correct it. Its form is {"moves": [{"from": "Data/Orders", "to": "Data/Purchases"}]}.`,
	}}
}

// Check returns an error if a side of the entry is not an address.
func (e Entry) Check() error {
	var wildcards []int
	for _, side := range [][2]string{{"from", e.From}, {"to", e.To}} {
		if !addressForm().MatchString(side[1]) {
			return fmt.Errorf("%q must be a stack, a construct path such as Data/Orders, or STACK.LOGICALID", side[0])
		}
		stack, _ := cutStack(side[1])
		wildcards = append(wildcards, strings.Count(stack, "*"))
	}
	if wildcards[0] != wildcards[1] || wildcards[0] > 1 {
		return errors.New("both stacks must have one *, or neither, because it stands for the same text on both sides")
	}
	return nil
}

// Reverses reports whether a file's entries lead from an entry's target to its source, or from a construct around the target.
func Reverses(entries []Entry, e Entry) bool {
	latest := latestOf(entries)
	return slices.ContainsFunc(entries, func(was Entry) bool {
		rest, below := strings.CutPrefix(short(e.To)+"/", was.forStackOf(e.To, short(was.From))+"/")
		return below && slices.ContainsFunc(chainFrom(entries, latest, was.From), func(i int) bool {
			return was.forStackOf(e.To, short(entries[i].To))+"/"+rest == short(e.From)+"/"
		})
	})
}

// forStackOf replaces the * of a text with what the entry's source matches in an address.
func (e Entry) forStackOf(address, text string) string {
	pattern, _ := cutStack(e.From)
	stack, _ := cutStack(address)
	if matched, ok := matchWildcard(pattern, stack); ok {
		return strings.Replace(text, "*", matched, 1)
	}
	return text
}

// WithVersion returns a valid file with FileVersion, so that release 0.6.0 refuses it and does not ignore the entries that it can't expand.
func WithVersion(body []byte) ([]byte, error) {
	root, err := input.Parse(body)
	if err != nil {
		return nil, Unreadable(err)
	}
	listIn(&root)
	object, _ := root.Value.(*hujson.Object) // listIn has seen to that.
	version := hujson.Int(FileVersion)
	if i := memberIndex(object, "version"); i >= 0 {
		object.Members[i].Value.Value = version
		return root.Pack(), nil
	}
	first := hujson.ObjectMember{Name: hujson.Value{Value: hujson.String("version")}, Value: hujson.Value{BeforeExtra: hujson.Extra(" "), Value: version}}
	first.Name.BeforeExtra = hujson.Extra(newlineOf(body) + "  ")
	object.Members = slices.Insert(object.Members, 0, first)
	return root.Pack(), nil
}

func memberIndex(object *hujson.Object, name string) int {
	return slices.IndexFunc(object.Members, func(m hujson.ObjectMember) bool {
		literal, _ := m.Name.Value.(hujson.Literal)
		return strings.EqualFold(literal.String(), name)
	})
}

func newlineOf(body []byte) string {
	if bytes.Contains(body, []byte("\r\n")) {
		return "\r\n"
	}
	return "\n"
}

// Add returns a file with further entries, and keeps its comments. body is nil if there is no file yet. inApp reports whether the app has
// an address. The entries that are returned are those that the file has gained.
//
// An entry that reverts a move takes that move's place. An entry whose source the file already leads to an address outside the app
// continues from there, because some environments have the resource at that address. It does not if the file has only wrapped the source
// in a construct that the entry takes along.
func Add(body []byte, more []Entry, inApp func(address string) bool) (_ []byte, added []Entry, err error) {
	if body == nil {
		body = []byte("{\n  \"moves\": [\n  ]\n}\n")
	}
	entries, err := Parse(body)
	if err != nil {
		return nil, nil, err
	}
	root, err := input.Parse(body)
	if err != nil {
		return nil, nil, Unreadable(err)
	}
	list := listIn(&root)
	latest := latestOf(entries)
	for _, e := range more {
		chain := chainFrom(entries, latest, e.From)
		if slices.ContainsFunc(chain, func(i int) bool { return short(entries[i].To) == short(e.To) }) {
			continue
		}
		if len(chain) > 0 && !slices.ContainsFunc(chain, func(i int) bool { return inApp(entries[i].To) }) {
			end := entries[chain[len(chain)-1]].To
			if wrapper, wraps := strings.CutPrefix(end, e.From+"/"); !wraps || !inApp(e.To+"/"+wrapper) {
				e.From = end
			}
		}
		back := chainFrom(entries, latest, e.To)
		if slices.ContainsFunc(back, func(i int) bool { return short(entries[i].To) == short(e.From) }) {
			entries = slices.Delete(entries, back[0], back[0]+1)
			list.Elements = slices.Delete(list.Elements, back[0], back[0]+1)
			latest = latestOf(entries)
		}
		latest[short(e.From)] = len(entries)
		entries = append(entries, e)
		added = append(added, e)
		appendEntry(list, e, newlineOf(body))
	}
	body = root.Pack()
	_, err = Parse(body)
	return body, added, err
}

// latestOf returns the index of the latest entry that starts at each address.
func latestOf(entries []Entry) map[string]int {
	latest := make(map[string]int, len(entries))
	for i, e := range entries {
		latest[short(e.From)] = i
	}
	return latest
}

// chainFrom returns the indexes of the entries that lead on from an address, beginning with its latest entry.
func chainFrom(entries []Entry, latest map[string]int, address string) (chain []int) {
	used := map[int]bool{}
	for {
		next, found := latest[short(address)]
		if !found || used[next] { // A circle ends here.
			return chain
		}
		used[next] = true
		chain = append(chain, next)
		address = entries[next].To
	}
}

// listIn returns the list of entries in a valid file, and adds an empty one if there is none.
func listIn(root *hujson.Value) *hujson.Array {
	object, ok := root.Value.(*hujson.Object)
	if !ok {
		object = &hujson.Object{}
		root.Value = object
	}
	if memberIndex(object, "moves") < 0 {
		object.Members = append(object.Members, hujson.ObjectMember{Name: hujson.Value{Value: hujson.String("moves")}})
	}
	value := &object.Members[memberIndex(object, "moves")].Value
	list, ok := value.Value.(*hujson.Array)
	if !ok {
		list = &hujson.Array{}
		value.Value = list
	}
	return list
}

// appendEntry adds an entry on a line of its own. A comment at the end of the list stays in front of it.
func appendEntry(list *hujson.Array, e Entry, newline string) {
	comment := strings.TrimRight(string(list.AfterExtra), " \t\r\n")
	list.Elements = append(list.Elements, hujson.Value{BeforeExtra: hujson.Extra(comment + newline + "    "), Value: hujson.Literal(e.Line())})
	list.AfterExtra = hujson.Extra(newline + "  ")
}
