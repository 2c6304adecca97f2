// Package advice follows the advice in a command's output, as a user would. The tests of failures and refusals use it, so that advice which
// fails, goes in a circle or loses data fails a test.
package advice

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// maxCommands is how many commands a way out may take, with the deploy at its end.
const maxCommands = 3

// Outcome is a command's exit code, and all that it has printed without a terminal's line breaks.
type Outcome struct {
	Code int
	Text string
}

// User does what the messages say, and nothing else.
type User struct {
	// Run runs a printed command, given its words after "slipway". It approves what the command asks.
	Run func(args ...string) Outcome
	// Deploy repeats the user's deploy.
	Deploy func() Outcome
	// Stores returns the stores that exist and that the app uses. It may be nil if the caller judges them itself.
	Stores func() []string
	// Twins returns the states of the stacks that only share their names with those of the advice, by address. It may be nil.
	Twins func() map[string]string
	// Acts has the steps that only a person can take, such as an edit of the app, by the words that ask for them.
	Acts map[string]func()
}

// Follow takes the first way that a command's output advises, and deploys. It goes on like that until a deploy succeeds. It returns an
// error if a printed command fails or changes a twin, if the way takes more than three commands, or if a store is lost.
func (u User) Follow(last Outcome) error {
	stores := func() []string { return nil }
	if u.Stores != nil {
		stores = u.Stores
	}
	before := stores()
	transcript := last.Text
	fail := func(format string, args ...any) error {
		return fmt.Errorf("%s:\n%s", fmt.Sprintf(format, args...), transcript)
	}
	for commands := 0; ; {
		way, found := u.firstWay(last.Text)
		if !found {
			return fail("the output names no way out")
		}
		if commands += len(way.commands) + 1; commands > maxCommands {
			return fail("the way out takes more than %d commands", maxCommands)
		}
		if way.act != "" {
			transcript += "\n# " + way.act
			u.Acts[way.act]()
		}
		for _, line := range way.commands {
			words, err := Split(line)
			if err != nil {
				return fail("`%s` can't be typed as printed: %v", line, err)
			}
			twins := u.twins()
			o := u.Run(words[1:]...)
			transcript += "\n$ " + line + "\n" + o.Text
			if !maps.Equal(twins, u.twins()) {
				return fail("`%s` has changed one of the stacks %q", line, slices.Sorted(maps.Keys(twins)))
			}
			if o.Code != 0 {
				return fail("`%s` exits with %d", line, o.Code)
			}
		}
		last = u.Deploy()
		transcript += "\n# deploy again\n" + last.Text
		after := stores()
		if i := slices.IndexFunc(before, func(store string) bool { return !slices.Contains(after, store) }); i >= 0 {
			return fail("the advice has lost the store %s", before[i])
		}
		if last.Code == 0 {
			return nil
		}
	}
}

func (u User) twins() map[string]string {
	if u.Twins == nil {
		return nil
	}
	return u.Twins()
}

// way is a step for a person, followed by commands. Either may be missing.
type way struct {
	act      string
	commands []string
}

var (
	quoted = regexp.MustCompile("`(slipway [^`]*)`")
	// onlyReads matches the commands that explain a failure.
	onlyReads = regexp.MustCompile(`^slipway (diagnose|diff|runs show|state show|state list|rollout list)\b`)
	// continues matches the words between two steps of one way. Any others begin an alternative.
	continues = regexp.MustCompile(`^(,? and( then)?( run)?|\. Then run) $`)
	// failedOperations ends the plan and the progress of a run, whose warnings are not about its failure.
	failedOperations = regexp.MustCompile(`(?m)^\d+ operations? failed:$`)
)

// firstWay returns the way of the first error that has one. Warnings come next, and then all other lines.
func (u User) firstWay(output string) (way, bool) {
	if at := failedOperations.FindStringIndex(output); at != nil {
		output = output[at[1]:]
	}
	var ofErrors, ofWarnings, others []string
	into := &others
	for line := range strings.Lines(output) {
		next, isNext := strings.CutPrefix(line, "  next:")
		switch {
		case strings.HasPrefix(line, "Error: "):
			into = &ofErrors
		case strings.HasPrefix(line, "Warning: "):
			into = &ofWarnings
		case isNext:
			*into = append(*into, next)
		default:
			others = append(others, line)
		}
	}
	for _, text := range slices.Concat(ofErrors, ofWarnings, others) {
		if w := u.wayIn(text); w.act != "" || len(w.commands) > 0 {
			return w, true
		}
	}
	return way{}, false
}

// wayIn returns the first way in one piece of advice.
func (u User) wayIn(text string) (w way) {
	spans := slices.DeleteFunc(quoted.FindAllStringSubmatchIndex(text, -1), func(at []int) bool { return onlyReads.MatchString(text[at[2]:at[3]]) })
	first := len(text)
	if len(spans) > 0 {
		first = spans[0][0]
	}
	end := -1 // where the last step has ended
	for _, words := range slices.Sorted(maps.Keys(u.Acts)) {
		if at := strings.Index(text[:first], words); at >= 0 {
			w.act = words
			end = at + len(words)
		}
	}
	for _, at := range spans {
		if end >= 0 && !continues.MatchString(text[end:at[0]]) {
			break
		}
		w.commands = append(w.commands, text[at[2]:at[3]])
		end = at[1]
	}
	return w
}

// Split returns the words of a command line, as a POSIX shell does. It returns an error if the shell would expand or redirect something.
func Split(line string) (words []string, _ error) {
	var word strings.Builder
	inWord := false
	inQuotes := false
	escaped := false
	for _, r := range line + " " {
		switch {
		case escaped, inQuotes && r != '\'':
			word.WriteRune(r)
			escaped = false
		case r == '\'':
			inQuotes = !inQuotes
			inWord = true
		case r == '\\':
			escaped = true
			inWord = true
		case r == ' ':
			if inWord {
				words = append(words, word.String())
			}
			word.Reset()
			inWord = false
		case strings.ContainsRune("|&;<>()$`\"*?[", r), !inWord && (r == '#' || r == '~'):
			return nil, fmt.Errorf("%q is not quoted", r)
		default:
			word.WriteRune(r)
			inWord = true
		}
	}
	if inQuotes || inWord {
		return nil, errors.New("a quote is not closed")
	}
	return words, nil
}

// Commands returns the commands that an output advises, without their backquotes.
func Commands(output string) (commands []string) {
	for _, match := range quoted.FindAllStringSubmatch(output, -1) {
		commands = append(commands, match[1])
	}
	return commands
}
