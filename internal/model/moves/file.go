// Package moves describes the file in which an app records the resources that it has renamed or moved, and what the state bucket remembers
// of the moves that were applied. It does no I/O.
//
// # Terms
//
//   - An entry is a line of the file. It has an old and a new address, whose stacks are named relative to their Stage.
//   - A chain is a series of entries of which each starts where the one before it ends.
//   - A link is an entry in one Stage, account and region, with its chain followed to the first address that the app has.
//   - A move is due if the state has a link's source, and the app has only its target. Package migrate decides that, and applies it.
package moves

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/tailscale/hujson"

	"github.com/slipway-cdk/slipway/internal/util/lazy"
	"github.com/slipway-cdk/slipway/internal/util/userfile"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/input"
)

// FileName is the name of the file, beside cdk.json and at the root of a cloud assembly.
const FileName = "slipway.moves.json"

// Entry says that a resource has a new address. An address is STACK/PATH with a construct path, or STACK.ID with a logical ID.
type Entry struct {
	From string `json:"from"`
	To   string `json:"to"`
}

func (e Entry) String() string { return e.From + " to " + e.To }

var addressForm = lazy.Regexp(`^[^./\s]+\.[A-Za-z0-9]+$|^[^/]+(/[^/]+)+$`)

// Parse returns the entries of a file, which may have comments and trailing commas. The error is a diag.Diagnostics.
func Parse(body []byte) ([]Entry, error) {
	var file struct {
		Moves []Entry `json:"moves"`
	}
	text, err := input.JSON(body)
	if err == nil {
		err = userfile.DuplicateField(body)
	}
	if err == nil {
		err = input.DecodeKnown(text, &file)
	}
	if err == nil {
		err = check(file.Moves)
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

func check(entries []Entry) error {
	onward := map[string][]string{}
	for i, e := range entries {
		for _, side := range [][2]string{{"from", e.From}, {"to", e.To}} {
			if !addressForm().MatchString(side[1]) {
				return fmt.Errorf("move %d: %q must be a construct path such as Data/Orders, or STACK.LOGICALID", i+1, side[0])
			}
		}
		onward[short(e.From)] = append(onward[short(e.From)], short(e.To))
	}
	const open, done = 1, 2
	visited := map[string]int{}
	var circles func(address string) bool
	circles = func(address string) bool {
		if visited[address] == 0 {
			visited[address] = open
			if !slices.ContainsFunc(onward[address], circles) {
				visited[address] = done
			}
		}
		return visited[address] == open
	}
	for _, e := range entries {
		if circles(short(e.From)) {
			return fmt.Errorf("the moves from %s lead in a circle: resources can't swap addresses, and a reverted move needs only its reverse entry", e.From)
		}
	}
	return nil
}

// Add returns a file with further entries, and keeps its comments. body is nil if there is no file yet. inApp reports whether the app has
// an address. The entries that are returned are those that the file has gained.
//
// An entry that reverts a move takes that move's place. An entry whose source the file already leads to an address outside the app
// continues from there, because some environments have the resource at that address.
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
	for _, e := range more {
		chain := chainFrom(entries, e.From)
		if slices.ContainsFunc(chain, func(i int) bool { return short(entries[i].To) == short(e.To) }) {
			continue
		}
		if len(chain) > 0 && !slices.ContainsFunc(chain, func(i int) bool { return inApp(entries[i].To) }) {
			e.From = entries[chain[len(chain)-1]].To
		}
		back := chainFrom(entries, e.To)
		if slices.ContainsFunc(back, func(i int) bool { return short(entries[i].To) == short(e.From) }) {
			entries = slices.Delete(entries, back[0], back[0]+1)
			list.Elements = slices.Delete(list.Elements, back[0], back[0]+1)
		}
		entries = append(entries, e)
		added = append(added, e)
		appendEntry(list, e, bytes.Contains(body, []byte("\r\n")))
	}
	body = root.Pack()
	_, err = Parse(body)
	return body, added, err
}

// chainFrom returns the indexes of the entries that lead on from an address, beginning with its latest entry.
func chainFrom(entries []Entry, address string) (chain []int) {
	for {
		next := -1
		for i, e := range entries {
			if short(e.From) == short(address) {
				next = i
			}
		}
		if next < 0 || slices.Contains(chain, next) {
			return chain
		}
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
	if len(object.Members) == 0 {
		object.Members = []hujson.ObjectMember{{Name: hujson.Value{Value: hujson.String("moves")}}}
	}
	value := &object.Members[0].Value
	list, ok := value.Value.(*hujson.Array)
	if !ok {
		list = &hujson.Array{}
		value.Value = list
	}
	return list
}

// appendEntry adds an entry on a line of its own. A comment at the end of the list stays in front of it.
func appendEntry(list *hujson.Array, e Entry, crlf bool) {
	newline := "\n"
	if crlf {
		newline = "\r\n"
	}
	quote := func(text string) []byte {
		quoted, _ := json.Marshal(text) // A string can always be encoded.
		return quoted
	}
	line := fmt.Appendf(nil, `{ "from": %s, "to": %s }`, quote(e.From), quote(e.To))
	comment := strings.TrimRight(string(list.AfterExtra), " \t\r\n")
	list.Elements = append(list.Elements, hujson.Value{BeforeExtra: hujson.Extra(comment + newline + "    "), Value: hujson.Literal(line)})
	list.AfterExtra = hujson.Extra(newline + "  ")
}
