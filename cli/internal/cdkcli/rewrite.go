package cdkcli

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// Line is a command line after its translation.
type Line struct {
	Args []string
	// Then has further command lines, which run one after the other while they succeed.
	Then [][]string
	// Given has the names of the options that the command line had. Their variables and settings don't count.
	Given []string
	// Refusal is the error for the first option that Slipway refuses. The command must not run if it is set. Args is still valid, so that
	// the error can be printed as --json asks.
	Refusal error
}

// Rewrite translates the commands and options of the CDK CLI and of cdkd into those under root. It reads them as the CDK CLI
// does: before or after the command, in camel case, as --no-NAME, and as a switch that "true" or "false" follows. It leaves alone the
// command's own flags and anything that it does not know.
func Rewrite(root *cobra.Command, args []string) Line {
	if len(args) > 0 && strings.HasPrefix(args[0], cobra.ShellCompRequestCmd) {
		return Line{Args: args}
	}

	cmd := root
	var as alias
	if at := commandIndex(root, args); at >= 0 {
		commandFirst := slices.Concat(args[at:at+1], args[:at], args[at+1:])
		commandFirst, as = withoutAlias(root, commandFirst)
		if found, _, err := root.Find(commandFirst); err == nil && found != root {
			cmd = found
			args = commandFirst
		}
	}

	name := strings.TrimPrefix(cmd.CommandPath(), root.Name()+" ")
	r := &rewriter{
		cmd: cmd, alias: as, options: slices.Concat(as.options, cdkdOptionsOf(name), Options(name)), shared: IsShared(name), rest: slices.Clone(args),
	}
	r.Args = []string{} // For nil, cobra would read the arguments of the process.
	for len(r.rest) > 0 && r.rest[0] != "--" {
		switch word := r.take(); {
		case strings.HasPrefix(word, "--"):
			r.long(word)
		case len(word) > 1 && word[0] == '-':
			r.short(word)
		default:
			r.words = append(r.words, len(r.Args))
			r.Args = append(r.Args, word)
		}
	}
	r.finish()
	return r.Line
}

// commandIndex returns the position of the first word that is neither a flag nor a flag's value, or -1.
func commandIndex(root *cobra.Command, args []string) int {
	for i := 0; i < len(args) && args[i] != "--"; i++ {
		name, isFlag := strings.CutPrefix(args[i], "-")
		if !isFlag {
			return i
		}
		name, isLong := strings.CutPrefix(name, "-")
		if strings.Contains(name, "=") || (!isLong && len(name) != 1) {
			continue
		}
		o, _, known := lookUp(slices.Concat(options, cdkdOptions), name)
		isSwitch := known && !o.TakesValue
		if own := flagOf(root, name); own != nil {
			isSwitch = own.NoOptDefVal != ""
		}
		if !isSwitch || (i+1 < len(args) && isBoolean(args[i+1])) {
			i++
		}
	}
	return -1
}

// lookUp finds the option for a name as a user has typed it. negated is true for the form no-NAME of a switch.
func lookUp(among []Option, typed string) (o Option, negated, ok bool) {
	if len(typed) > 1 {
		typed = dashed(typed)
	}
	if o, ok = Find(among, typed); ok {
		return o, false, true
	}
	positive, negated := strings.CutPrefix(typed, "no-")
	o, ok = Find(among, positive)
	return o, negated, ok && negated && !o.TakesValue
}

// dashed converts "requireApproval" to "require-approval".
func dashed(name string) string {
	var b strings.Builder
	for _, c := range name {
		if unicode.IsUpper(c) {
			b.WriteByte('-')
		}
		b.WriteRune(unicode.ToLower(c))
	}
	return b.String()
}

// flagOf returns a command's own or inherited flag with a name or a shorthand, or nil.
func flagOf(cmd *cobra.Command, name string) *pflag.Flag {
	if len(name) != 1 {
		return cmd.Flag(name)
	}
	return cmp.Or(cmd.Flags().ShorthandLookup(name), cmd.Root().PersistentFlags().ShorthandLookup(name))
}

type rewriter struct {
	Line
	cmd     *cobra.Command
	options []Option
	shared  bool
	alias   alias
	// rest has the words that are not read yet.
	rest []string
	// words are the positions in Args of the command's name and its operands.
	words []int
	// stacks and resources are the operands that options have named. last has the flags that override all others.
	stacks, resources, last []string
}

func (r *rewriter) take() string {
	word := r.rest[0]
	r.rest = r.rest[1:]
	return word
}

// word is one flag of a command line.
type word struct {
	dashes, name, value string
	hasValue            bool
}

func (w word) String() string {
	if w.hasValue {
		return w.dashes + w.name + "=" + w.value
	}
	return w.dashes + w.name
}

func (r *rewriter) long(text string) {
	w := word{dashes: "--"}
	w.name, w.value, w.hasValue = strings.Cut(text[2:], "=")
	if len(w.name) < 2 {
		r.Args = append(r.Args, text)
		return
	}
	r.flag(w)
}

// short reads the first letter of a word such as -lj or -ckey=value, and puts any further shorthands back.
func (r *rewriter) short(text string) {
	w := word{dashes: "-", name: text[1:2]}
	o, _, known := lookUp(r.options, w.name)
	takesValue := o.TakesValue
	if own := flagOf(r.cmd, w.name); own != nil {
		known = true
		takesValue = own.NoOptDefVal == ""
	}
	switch more := text[2:]; {
	case !known || more == "=" || (!takesValue && strings.HasPrefix(more, "-")):
		r.Args = append(r.Args, text)
		return
	case more == "":
	case takesValue || more[0] == '=':
		w.value = strings.TrimPrefix(more, "=")
		w.hasValue = true
	default:
		r.rest = slices.Insert(r.rest, 0, "-"+more)
	}
	r.flag(w)
}

func (r *rewriter) flag(w word) {
	o, negated, known := lookUp(r.options, w.name)
	if known {
		r.Given = append(r.Given, o.Name())
	}
	if known && !o.TakesValue && !negated && !w.hasValue && len(r.rest) > 0 && isBoolean(r.rest[0]) {
		w.value = r.take()
		w.hasValue = true
	}
	_, isOfAlias := Find(r.alias.options, w.name)
	if own := flagOf(r.cmd, w.name); own != nil && !isOfAlias && !r.hasCDKMeaning(own, w) {
		r.Args = append(r.Args, w.String())
		if own.NoOptDefVal == "" && !w.hasValue && len(r.rest) > 0 {
			if known && strings.HasPrefix(r.rest[0], "--") {
				r.refuseMissingValue(w)
			}
			r.Args = append(r.Args, r.take())
		}
		return
	}
	if !known || (negated && w.hasValue) {
		r.Args = append(r.Args, w.String()) // The parser reports it as unknown.
		return
	}
	r.translate(o, w, negated)
}

// hasCDKMeaning reports whether a flag that means something else in Slipway is used as in the CDK CLI.
func (r *rewriter) hasCDKMeaning(own *pflag.Flag, w word) bool {
	switch own.Name {
	case "build":
		return r.namesBuildCommand(w)
	case "trace": // Slipway's flag takes a file, and that of the CDK CLI is a switch.
		if w.hasValue {
			return isBoolean(w.value)
		}
		return len(r.rest) == 0 || (r.rest[0] != "-" && strings.HasPrefix(r.rest[0], "-"))
	}
	return false
}

// namesBuildCommand reports whether --build has cdk's meaning in a command that has a switch of that name. A single word after the switch
// is a stack.
func (r *rewriter) namesBuildCommand(w word) bool {
	if w.hasValue {
		_, err := strconv.ParseBool(w.value)
		return err != nil
	}
	return len(r.rest) > 0 && !strings.HasPrefix(r.rest[0], "-") && strings.Contains(r.rest[0], " ")
}

func (r *rewriter) translate(o Option, w word, negated bool) {
	source := w.dashes + w.name
	switch {
	case w.hasValue:
	case !o.TakesValue:
		w.value = strconv.FormatBool(!negated)
	case len(r.rest) == 0 || strings.HasPrefix(r.rest[0], "-"):
		r.refuseMissingValue(w)
		return
	default:
		w.value = r.take()
	}
	flags, err := o.Translate(source, w.value)
	r.refuse(err)
	for _, f := range flags {
		switch {
		case f.Name == stackOperand:
			r.stacks = append(r.stacks, f.Value)
		case f.Name == resourceOperand:
			r.resources = append(r.resources, f.Value)
		case f.Name == stackRegion:
			r.last = append(r.last, "--region="+f.Value)
		case f.Name == noDelete:
			r.last = append(r.last, "--delete=false")
		case r.cmd.Flag(f.Name) != nil:
			r.Args = append(r.Args, "--"+f.Name+"="+f.Value)
		case !r.shared:
			r.Args = append(r.Args, source) // The parser reports it as unknown.
		}
		// A shared command accepts a global option that it has no use for, such as `diff --yes`, as it does in the CDK CLI.
	}
}

// refuse records an error, unless there is one already.
func (r *rewriter) refuse(err error) {
	if r.Refusal == nil {
		r.Refusal = err
	}
}

// refuseMissingValue refuses an option that a flag follows in place of its value. `--outputs-file $EMPTY --no-execute` must not deploy.
func (r *rewriter) refuseMissingValue(w word) {
	r.refuse(diag.Diagnostics{{
		Severity: diag.Error, Code: "invalid_usage", Summary: w.String() + " needs a value",
		Next: "If the value begins with a dash, write " + w.String() + "=VALUE.",
	}})
}
