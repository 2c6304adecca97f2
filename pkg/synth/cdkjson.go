package synth

import (
	"encoding/json"
	"errors"
	"strings"
)

// cdkJSON is what is read of cdk.json.
type cdkJSON struct {
	command
	Context map[string]any `json:"context"`
	Watch   *watched       `json:"watch"`
}

// watched is what cdk.json says of the files whose change asks for another deploy.
type watched struct {
	Include patterns `json:"include"`
	Exclude patterns `json:"exclude"`
}

// patterns are globs. One alone may stand without a list.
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

// command is how an app is run.
type command struct {
	// App is the command of the app, Build one that is run before it, Output the directory that the app writes to.
	App    words  `json:"app"`
	Build  words  `json:"build"`
	Output string `json:"output"`
	// With false the app leaves these out of its templates. Not so "assetMetadata": nested templates are found by that.
	PathMetadata     any `json:"pathMetadata"`
	VersionReporting any `json:"versionReporting"`
}

// words is a command line. In JSON it may be a list of its words, which are put together with spaces as the CDK CLI does
// (https://github.com/aws/aws-cdk-cli/blob/main/packages/aws-cdk/lib/cxapp/exec.ts).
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
