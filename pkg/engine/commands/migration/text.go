package migration

import (
	"bytes"
	"context"
	"slices"
	"strings"
	"unicode"
	"unicode/utf16"

	"github.com/slipway-cdk/slipway/pkg/aws/cfn"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/task"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
)

// GetTemplate returns "?" for each character outside ASCII
// (https://github.com/aws-cloudformation/cloudformation-coverage-roadmap/issues/1220).

// withQuestionMarks returns the forms in which GetTemplate may return a text. They differ for a character such as an emoji, which takes
// two units in UTF-16.
func withQuestionMarks(text string) [2]string {
	var byCharacter, byUnit strings.Builder
	for _, r := range text {
		if r <= unicode.MaxASCII {
			byCharacter.WriteRune(r)
			byUnit.WriteRune(r)
			continue
		}
		byCharacter.WriteByte('?')
		byUnit.WriteString(strings.Repeat("?", utf16.RuneLen(r)))
	}
	return [2]string{byCharacter.String(), byUnit.String()}
}

// withAppText is CloudFormation for one stack. Its templates have the app's strings wherever GetTemplate has lost their characters.
type withAppText struct {
	cfn.Service
	session *task.Session
	stack   string
}

// Template implements cfn.Service.
func (s withAppText) Template(ctx context.Context, stack string) ([]byte, error) {
	body, err := s.Service.Template(ctx, stack)
	key := appTemplateKey(s.session.Request.Stacks[0], s.stack)
	if err != nil || key == "" || !bytes.ContainsRune(body, '?') {
		return body, err
	}
	app, err := runstore.TemplateObject(ctx, s.session.Planner.Objects, key)
	if err != nil {
		return nil, err
	}
	return restoreText(body, app.Body)
}

// appTemplateKey returns the key of the app's template for a stack or one of its nested stacks, or "" if the request has none.
func appTemplateKey(root request.Stack, name string) string {
	at := request.Nested{TemplateKey: root.TemplateKey, Nested: root.Nested}
	for _, id := range strings.Split(strings.TrimPrefix(name, root.Name), "~")[1:] {
		at = at.Nested[id]
	}
	return at.TemplateKey
}

// restoreText replaces each key and string of a deployed template that equals one of the app's after the loss. It takes the app's string at
// the same place, or else the only one that fits.
func restoreText(deployed, app []byte) ([]byte, error) {
	var from, into any
	if err := format.Unmarshal(app, &from); err != nil {
		return nil, err
	}
	if err := format.Unmarshal(deployed, &into); err != nil {
		return nil, err
	}
	r := restorer{originals: map[string][]string{}}
	for key, node := range jsonvalue.Nodes(from) {
		text, _ := node.(string)
		r.index(key)
		r.index(text)
	}
	restored := r.value(into, from)
	if !r.changed {
		return deployed, nil
	}
	return format.Marshal(restored)
}

type restorer struct {
	// originals has the app's strings by their forms with question marks.
	originals map[string][]string
	changed   bool
}

func (r *restorer) index(text string) {
	for _, lossy := range withQuestionMarks(text) {
		if strings.Contains(lossy, "?") && !slices.Contains(r.originals[lossy], text) {
			r.originals[lossy] = append(r.originals[lossy], text)
		}
	}
}

// text returns the original of a deployed string. there has the app's strings at its place.
func (r *restorer) text(deployed string, there func(string) bool) string {
	candidates := r.originals[deployed]
	if len(candidates) > 1 {
		candidates = slices.DeleteFunc(slices.Clone(candidates), func(text string) bool { return !there(text) })
	}
	if len(candidates) != 1 {
		return deployed
	}
	r.changed = r.changed || candidates[0] != deployed
	return candidates[0]
}

func (r *restorer) value(deployed, app any) any {
	switch deployed := deployed.(type) {
	case string:
		return r.text(deployed, func(text string) bool { return app == text })
	case []any:
		items, _ := app.([]any)
		for i, item := range deployed {
			var there any
			if i < len(items) {
				there = items[i]
			}
			deployed[i] = r.value(item, there)
		}
	case map[string]any:
		fields, _ := app.(map[string]any)
		out := make(map[string]any, len(deployed))
		for key, field := range deployed {
			key = r.text(key, func(text string) bool { return fields[text] != nil })
			out[key] = r.value(field, fields[key])
		}
		return out
	}
	return deployed
}
