package assembly

import (
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
)

const (
	// validationFile has the findings of cdk-nag, of other validation plugins and of the CDK's own checks, for the whole app.
	validationFile = "validation-report.json"
	// annotationPlugin is a plugin name in the CDK's validation report. Under that name, the report repeats the constructs' own warnings and
	// errors.
	annotationPlugin = "Construct Annotations"
)

type validationReport struct {
	Plugins []pluginReport `json:"pluginReports"`
}

type pluginReport struct {
	Name       string      `json:"pluginName"`
	Conclusion string      `json:"conclusion"`
	Violations []violation `json:"violations"`
}

type violation struct {
	Rule        string `json:"ruleName"`
	Description string `json:"description"`
	Fix         string `json:"suggestedFix"`
	Severity    string `json:"severity"`
	Constructs  []struct {
		Path string `json:"constructPath"`
	} `json:"violatingConstructs"`
}

// readValidationReport reads the validation report, if the assembly has one. An unreadable report is an error, because it might contain a
// failed validation.
func (r *reader) readValidationReport() error {
	path := filepath.Join(r.root, validationFile)
	if errors.Is(r.files.stat(path), fs.ErrNotExist) {
		return nil
	}
	return r.readJSON(path, &r.report)
}

// replaces reports whether the CDK's validation report already has the annotations of a metadata type, such as "aws:cdk:warning". If so,
// the caller must ignore those annotations in the stack's metadata. The metadata still has the ones that the app has acknowledged.
func (v validationReport) replaces(metadataType string) bool {
	if metadataType != "aws:cdk:warning" && metadataType != "aws:cdk:error" {
		return false
	}
	return slices.ContainsFunc(v.Plugins, func(p pluginReport) bool { return p.Name == annotationPlugin })
}

// addTo adds each validation finding to the messages of the stacks that it affects. If a plugin's validation has failed, every stack with a
// finding from that plugin gets an error, even if the findings are only warnings. As in the CDK CLI, findings from a plugin that passed
// never count as errors, whatever their severity.
func (v validationReport) addTo(stacks []*Stack) {
	for _, plugin := range v.Plugins {
		for s, messages := range plugin.messages(stacks) {
			if plugin.failed() && !slices.ContainsFunc(messages, func(m Message) bool { return m.Level == LevelError }) {
				for i := range messages {
					messages[i].Level = LevelError
				}
			}
			s.Messages = append(s.Messages, messages...)
		}
	}
}

// failed reports whether the plugin's validation failed. An unrecognized conclusion counts as a failure.
func (p pluginReport) failed() bool { return p.Conclusion != "success" }

func (p pluginReport) messages(stacks []*Stack) map[*Stack][]Message {
	violations := p.Violations
	// A failure without any violation means that the plugin threw an exception, so nothing was validated.
	if p.failed() && len(violations) == 0 {
		violations = []violation{{Description: "the validation has failed without a finding; see " + validationFile}}
	}
	byStack := map[*Stack][]Message{}
	for _, v := range violations {
		text := p.text(v)
		for _, path := range v.paths() {
			for _, s := range stacksAt(stacks, path) {
				byStack[s] = append(byStack[s], Message{Level: p.level(v), Path: path, Text: text})
			}
		}
	}
	return byStack
}

func (p pluginReport) level(v violation) MessageLevel {
	severe := v.Severity == "error" || v.Severity == "fatal"
	switch {
	case severe && p.failed():
		return LevelError
	case severe, v.Severity == "warning":
		return LevelWarning
	}
	return LevelInfo
}

func (p pluginReport) text(v violation) string {
	text := strings.TrimSpace(v.Description) + " [" + strings.TrimSuffix(p.Name+": "+v.Rule, ": ") + "]"
	if v.Fix != "" {
		text += " Suggested fix: " + v.Fix
	}
	return text
}

// paths returns the construct paths of a violation, in the format of Message.Path. A violation that lists no constructs applies to the
// whole app, and gets the path "/".
func (v violation) paths() []string {
	if len(v.Constructs) == 0 {
		return []string{"/"}
	}
	paths := make([]string, len(v.Constructs))
	for i, c := range v.Constructs {
		paths[i] = "/" + strings.TrimPrefix(c.Path, "/")
	}
	return paths
}

// stacksAt returns the stacks to which a validation finding about the construct at path applies. Normally these are the stacks that contain
// the construct. For a construct outside any stack, such as a Stage, they are the stacks inside the construct. If there are none either,
// stacksAt returns all stacks, so that no finding is lost.
func stacksAt(stacks []*Stack, path string) []*Stack {
	var around, inside []*Stack
	for _, s := range stacks {
		switch own := "/" + s.DisplayName + "/"; {
		case strings.HasPrefix(path+"/", own):
			around = append(around, s)
		case strings.HasPrefix(own, path+"/"):
			inside = append(inside, s)
		}
	}
	switch {
	case len(around) > 0:
		return around
	case len(inside) > 0:
		return inside
	}
	return stacks
}
