package pipeline

import (
	"bytes"
	"fmt"
	"io"
	"io/fs"
	"regexp"
	"strings"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
)

// annotationsShown is GitHub's limit on annotations per step. It applies to errors and warnings separately.
const annotationsShown = 10

var (
	commandData     = strings.NewReplacer("%", "%25", "\n", "%0A")
	commandProperty = strings.NewReplacer("%", "%25", ":", "%3A", ",", "%2C")
)

// Annotations writes the problems as GitHub workflow commands, with their source file and line if known.
func (r *Report) Annotations(w io.Writer, checkout fs.FS) {
	property := func(text string) string { return commandProperty.Replace(views.Clean(text)) }
	written := map[diag.Severity]int{}
	for _, d := range r.findings() {
		if d.Severity != diag.Warning {
			d.Severity = diag.Error
		}
		if written[d.Severity]++; written[d.Severity] > annotationsShown {
			continue
		}
		properties := "title=" + property(texts.JoinNonEmpty(": ", r.Command, d.Where()))
		if file, line := sourceIn(d.Origin, checkout); file != "" {
			properties += ",file=" + property(file) + ",line=" + property(line)
		}
		message := views.CleanLines(texts.JoinNonEmpty("\n", d.Summary, d.Detail, d.Next))
		fmt.Fprintf(w, "::%s %s::%s\n", d.Severity, properties, commandData.Replace(message))
	}
}

// GitHub's runner treats a log line as a command if it begins with "::" after optional white space, or contains "##[".
var commandStart = regexp.MustCompile(`(?m)^([\t\pZ]*:):`)

// NoCommands returns a writer that inserts a space into anything that GitHub's runner would treat as a workflow command. Each write must
// contain whole lines.
func NoCommands(w io.Writer) io.Writer { return commandEscaper{w, "## ["} }

// NoCommandsInJSON is like NoCommands, for JSON output. Instead of inserting a space, it writes "##[" as "##\u005b", so that the decoded
// values don't change.
func NoCommandsInJSON(w io.Writer) io.Writer { return commandEscaper{w, `##\u005b`} }

type commandEscaper struct {
	to          io.Writer
	replacement string
}

func (d commandEscaper) Write(p []byte) (int, error) {
	if _, err := d.to.Write(bytes.ReplaceAll(commandStart.ReplaceAll(p, []byte("$1 :")), []byte("##["), []byte(d.replacement))); err != nil {
		return 0, err
	}
	return len(p), nil
}
