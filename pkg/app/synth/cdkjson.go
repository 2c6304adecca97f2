package synth

import (
	"encoding/json"
	"errors"
	"strings"
)

// cdkJSON has the keys of cdk.json that synthesis uses.
type cdkJSON struct {
	command
	Context map[string]any `json:"context"`
	Watch   *watched       `json:"watch"`
}

// watched is the key "watch" of cdk.json, which selects the files whose changes start a deploy.
type watched struct {
	Include patterns `json:"include"`
	Exclude patterns `json:"exclude"`
}

// patterns is a list of globs. In JSON, a single glob may also be a string.
type patterns []string

// UnmarshalJSON implements json.Unmarshaler.
func (p *patterns) UnmarshalJSON(b []byte) error {
	var one string
	if json.Unmarshal(b, &one) == nil {
		*p = patterns{one}
		return nil
	}
	if json.Unmarshal(b, (*[]string)(p)) != nil {
		return errors.New(`"include" and "exclude" of "watch" are patterns of files: text, or a list`)
	}
	return nil
}

// command has the settings for running an app.
type command struct {
	// App is the command that runs the app.
	App words `json:"app"`
	// Build is a command that runs before the app.
	Build words `json:"build"`
	// Output is the directory that the app writes to.
	Output string `json:"output"`
	// If PathMetadata or VersionReporting is false, the app omits the corresponding metadata from its templates.
	PathMetadata     any `json:"pathMetadata"`
	VersionReporting any `json:"versionReporting"`
}

// words is a command line. In JSON it may also be a list, such as ["node", "app.js"]. The items are then joined with spaces, as in the CDK
// CLI (https://github.com/aws/aws-cdk-cli/blob/main/packages/aws-cdk/lib/cxapp/exec.ts).
type words string

// UnmarshalJSON implements json.Unmarshaler.
func (w *words) UnmarshalJSON(b []byte) error {
	var list []string
	if json.Unmarshal(b, (*string)(w)) == nil {
		return nil
	}
	if json.Unmarshal(b, &list) != nil {
		return errors.New(`"app" and "build" are commands: text, or a list of words`)
	}
	*w = words(strings.Join(list, " "))
	return nil
}
