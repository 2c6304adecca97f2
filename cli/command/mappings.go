package command

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
)

// This file parses the resource mappings that users give as flags or files. For an import it reads the formats of cdk import and cdkd, and
// for a refactor that of cdk refactor. It checks only the syntax, because resolving the names needs the templates and the state.

// eachEntry calls visit for each key of a JSON object, including duplicate keys.
func eachEntry(text []byte, visit func(key string, value json.RawMessage) error) error {
	d := json.NewDecoder(bytes.NewReader(text))
	if first, err := d.Token(); err != nil || first != json.Delim('{') {
		return errors.New("the resources must be a JSON object")
	}
	for d.More() {
		var value json.RawMessage
		key, err := d.Token()
		if err = cmp.Or(err, d.Decode(&value)); err == nil {
			err = visit(fmt.Sprint(key), value)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// importMapping specifies the existing AWS resource to import for each logical ID or construct path.
type importMapping map[string]tasks.Selector

// AddFile adds the entries of a mapping file: {"ID": "physical ID, name or ARN"}, or {"ID": {"identifier property": "value"}}.
func (r importMapping) AddFile(body []byte) error {
	text, err := input.JSON(body)
	if err != nil {
		return err
	}
	return eachEntry(text, func(id string, value json.RawMessage) error {
		var s tasks.Selector
		if json.Unmarshal(value, &s.Name) != nil && json.Unmarshal(value, &s.Identifier) != nil {
			return fmt.Errorf("%s must be a string, or an object of strings", id)
		}
		return r.add(id, s)
	})
}

// Add adds an entry of the form "ID=VALUE".
func (r importMapping) Add(pair string) error {
	id, name, _ := strings.Cut(pair, "=")
	return r.add(id, tasks.Selector{Name: name})
}

func (r importMapping) add(id string, s tasks.Selector) (err error) {
	id, s.Name = strings.TrimSpace(id), strings.TrimSpace(s.Name)
	if _, twice := r[id]; twice {
		return fmt.Errorf("%s is named twice", id)
	}
	if id == "" || s.Name == "" && len(s.Identifier) == 0 {
		return fmt.Errorf("%q needs a logical ID and the resource's name or ID", id+s.Name)
	}
	if tag, byTag := strings.CutPrefix(s.Name, "tag:"); byTag {
		s.Name = ""
		s.Tags, err = parseSearchTags(tag)
	}
	r[id] = s
	return err
}

// parseSearchTags parses pairs of the form "KEY=VALUE".
func parseSearchTags(pairs ...string) (map[string]string, error) {
	tags := map[string]string{}
	for _, pair := range pairs {
		key, value, ok := strings.Cut(pair, "=")
		switch _, twice := tags[key]; {
		case !ok || key == "":
			return nil, fmt.Errorf("the tag %q is not KEY=VALUE", pair)
		case twice:
			return nil, fmt.Errorf("the tag %s is named twice", key)
		case strings.HasPrefix(key, "aws:"):
			return nil, fmt.Errorf("%s is an AWS-reserved tag, which can't be searched", key)
		}
		tags[key] = value
	}
	return tags, nil
}

var stackAndID = regexp.MustCompile(`^[^.\s]+\.[A-Za-z0-9]+$`)

// parseMove parses "STACK.ID=STACK.ID".
func parseMove(pair string) (tasks.Move, error) {
	from, to, _ := strings.Cut(pair, "=")
	m := tasks.Move{From: strings.TrimSpace(from), To: strings.TrimSpace(to)}
	if !stackAndID.MatchString(m.From) || !stackAndID.MatchString(m.To) {
		return m, fmt.Errorf("%q is not STACK.ID=STACK.ID", pair)
	}
	return m, nil
}

// isMoveAddress reports whether text is "STACK.ID" or a construct path.
func isMoveAddress(text string) bool {
	return stackAndID.MatchString(text) || strings.Contains(text, "/")
}

// parseMoves parses a mapping of the form {"STACK.ID": "STACK.ID"}, in which either side may be a construct path. The mapping is either the
// whole document, or the value of "resources" in {"environments": [{"account", "region", "resources"}]}.
func parseMoves(body []byte) (moves []tasks.Move, err error) {
	text, err := input.JSON(body)
	if err != nil {
		return nil, err
	}
	type environment struct {
		Account, Region string
		Resources       json.RawMessage
	}
	file := struct{ Environments []environment }{}
	if json.Unmarshal(text, &file) == nil && file.Environments == nil {
		file.Environments = []environment{{Resources: text}}
	} else if err := input.DecodeKnown(text, &file); err != nil {
		return nil, err
	}
	for _, e := range file.Environments {
		err := eachEntry(e.Resources, func(from string, value json.RawMessage) error {
			var to string
			if json.Unmarshal(value, &to) != nil {
				return fmt.Errorf("%s must be a string", from)
			}
			m := tasks.Move{From: strings.TrimSpace(from), To: strings.TrimSpace(to), Account: e.Account, Region: partition.Region(e.Region)}
			if !isMoveAddress(m.From) || !isMoveAddress(m.To) {
				return fmt.Errorf("%q is not STACK.ID=STACK.ID, or a pair of construct paths", from+"="+to)
			}
			moves = append(moves, m)
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return moves, nil
}
