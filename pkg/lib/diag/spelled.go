package diag

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

var spelledCommand = lazy.Regexp("`slipway [a-z][^`\n]*`")

// WithSpelled also advises the commands that the text only spells. It serves the messages that don't carry their data yet.
func (t Text) WithSpelled() Text {
	subcommands := strings.Fields("list show browse pull push rm mv versions restore watch approve reject retry revert validate put prune set-alarm")
	for _, quoted := range spelledCommand().FindAllString(t.Plain, -1) {
		line := strings.Trim(quoted, "`")
		words := strings.Fields(line)[1:]
		command := Command{Path: words[0]}
		for i, word := range words[1:] {
			switch {
			case i == 0 && slices.Contains(subcommands, word):
				command.Path += " " + word
			case strings.HasPrefix(word, "-"):
				command = command.Append(Arg{Flag: word, Quoted: true})
			case strings.Count(word, "/") == 2 && !strings.Contains(word, "="):
				command = command.On(Address(strings.Trim(word, "'")))
			case slices.Contains([]string{"--region", "--group", "--preview"}, words[i]):
				command.Args[len(command.Args)-1].Value = word
			default:
				command = command.Append(Arg{Value: word, Quoted: true})
			}
		}
		t.Advised = t.Advised.And(Advised{{Text: line, Command: command}})
	}
	return t
}
