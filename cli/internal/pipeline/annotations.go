package pipeline

import (
	"bytes"
	"fmt"
	"io"
	"io/fs"
	"regexp"
	"strings"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/util/texts"
	"github.com/slipway-cdk/slipway/pkg/diag"
)

// annotationsShown is how many errors, and how many warnings, GitHub takes of one step.
const annotationsShown = 10

var (
	commandData     = strings.NewReplacer("%", "%25", "\n", "%0A")
	commandProperty = strings.NewReplacer("%", "%25", ":", "%3A", ",", "%2C")
)

// Annotations writes the problems as GitHub's workflow commands, at their lines of the checkout where those are known.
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

// A runner takes a line of the log for a command when it begins with "::" after any white space, or has "##[" anywhere.
var commandStart = regexp.MustCompile(`(?m)^([\t\pZ]*:):`)

// NoCommands returns a writer of whole lines in which GitHub's runner finds no command: a blank is put into what would begin one.
func NoCommands(w io.Writer) io.Writer { return defused{w, "## ["} }

// NoCommandsInJSON is NoCommands for JSON, whose values stay the same.
func NoCommandsInJSON(w io.Writer) io.Writer { return defused{w, `##\u005b`} }

type defused struct {
	to      io.Writer
	instead string
}

func (d defused) Write(p []byte) (int, error) {
	if _, err := d.to.Write(bytes.ReplaceAll(commandStart.ReplaceAll(p, []byte("$1 :")), []byte("##["), []byte(d.instead))); err != nil {
		return 0, err
	}
	return len(p), nil
}
