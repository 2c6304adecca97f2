package standby

import (
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/app/synth/internal/nodefiles"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

// Command is an app's command whose last step starts Node.js or Python in a known way.
type Command struct {
	// Build has the steps before the last "&&", or is empty. They must run before the process is resumed.
	Build string
	// App is the last step.
	App string

	// onlyTsc is true if Build is one call of tsc without arguments.
	onlyTsc   bool
	dir, home string
	// nodeOptions is the user's NODE_OPTIONS.
	nodeOptions string
	// python is true if the app is a Python script, and pythonPath is then the user's PYTHONPATH.
	python     bool
	pythonPath string
	// entry is the script that the process runs, as the command names it. It is empty for ts-node, which is itself that script.
	entry string
	// entryAt is the offset of the entry in App.
	entryAt int
	// tsx is true if tsx is loaded before the entry, and otherModules is true if anything else is.
	tsx, otherModules bool
	// named has the files of settings that the command names or implies.
	named []string
}

// Each of these tables lists what is known to be safe. Any other command runs as it is.
var (
	// buildPrograms can't change the shell's state for the next step, as cd and export do. Neither can a program with a path.
	buildPrograms = []string{"npx", "npm", "pnpm", "yarn", "node", "tsc", "tsx", "esbuild", "make", "rm", "mkdir", "cp"}
	// plainOption matches the options of Node.js and tsx that load no code and have no effect outside the process.
	plainOption = lazy.Regexp(`^--(enable-source-maps|no-warnings|no-deprecation|trace-warnings|trace-deprecation|no-cache|` +
		`experimental-(strip|transform)-types|(max[-_](old|semi)[-_]space[-_]size|stack-trace-limit|disable-warning|unhandled-rejections)=.*)$`)
	// knownModules may be given to --require or --import. They don't change the code of installed packages.
	knownModules = []string{
		"tsx/cjs", "tsx/esm", "ts-node/register", "ts-node/register/transpile-only", "tsconfig-paths/register", "dotenv/config",
		"source-map-support/register",
	}
	// word matches a word of the shell that needs no expansion, or the operator "&&".
	word = lazy.Regexp(`^[ \t]*(&&|(?:[\pL\pN_@%+=:,./-]|'[^']*'|"[^"$\\` + "`" + `]*")+)`)
	// quoted matches the quoted parts of a word.
	quoted     = lazy.Regexp(`'[^']*'|"[^"]*"`)
	assignment = lazy.Regexp(`^[A-Za-z_]\w*=`)
)

// token is a word of a command line.
type token struct {
	// raw is the word as it is written, and text is the word without its quotes.
	raw, text string
	offset    int
}

// Parse analyzes the command line of an app in dir. It returns false unless the line is known to be safe to start early.
func Parse(line, dir string, getenv func(string) string) (Command, bool) {
	steps, ok := split(line)
	if !ok || runtime.GOOS == "windows" {
		return Command{}, false
	}
	last := steps[len(steps)-1]
	c := Command{App: line[last[0].offset:], dir: dir, home: getenv("HOME"), nodeOptions: getenv("NODE_OPTIONS")}
	c.Build = strings.TrimSuffix(strings.TrimSpace(line[:last[0].offset]), "&&")
	for _, step := range steps[:len(steps)-1] {
		step = withoutAssignments(step)
		if len(step) == 0 || (!slices.Contains(buildPrograms, step[0].text) && !strings.Contains(step[0].text, "/")) {
			return Command{}, false
		}
	}
	c.onlyTsc = len(steps) == 2 && isTsc(steps[0])
	for option := range strings.FieldsSeq(c.nodeOptions) {
		if !plainOption().MatchString(option) {
			return Command{}, false
		}
	}
	words := withoutAssignments(last)
	assigns := func(name string) bool {
		return slices.ContainsFunc(last[:len(last)-len(words)], func(t token) bool { return strings.HasPrefix(t.text, name+"=") })
	}
	if assigns("NODE_OPTIONS") {
		return Command{}, false
	}
	if !c.parsePython(words, getenv, assigns) && !c.parseProgram(words) {
		return Command{}, false
	}
	if c.entry != "" {
		c.entryAt -= last[0].offset
	}
	return c, true
}

// split returns the words of each step of a line. It returns false if the line uses any syntax of the shell except quotes and "&&".
func split(line string) (steps [][]token, ok bool) {
	var step []token
	for at := 0; strings.Trim(line[at:], " \t") != ""; {
		match := word().FindStringSubmatchIndex(line[at:])
		if match == nil {
			return nil, false
		}
		t := token{raw: line[at+match[2] : at+match[3]], offset: at + match[2]}
		t.text = quoted().ReplaceAllStringFunc(t.raw, func(part string) string { return part[1 : len(part)-1] })
		at += match[1]
		if t.raw == "&&" {
			steps = append(steps, step)
			step = nil
			continue
		}
		step = append(step, t)
	}
	return append(steps, step), len(step) > 0
}

// withoutAssignments removes the variables that a step sets for its program.
func withoutAssignments(step []token) []token {
	for len(step) > 0 && assignment().MatchString(step[0].raw) {
		step = step[1:]
	}
	return step
}

// withoutOptions removes the known options with which words begins.
func withoutOptions(words []token, known ...string) []token {
	for len(words) > 0 && slices.Contains(known, words[0].text) {
		words = words[1:]
	}
	return words
}

// cutNpx removes npx from the start of a step, and reports whether it was there.
func cutNpx(words []token) (rest []token, found bool) {
	if len(words) == 0 || words[0].text != "npx" {
		return words, false
	}
	return withoutOptions(words[1:], "--no-install"), true
}

// isTsc reports whether a step calls tsc without arguments.
func isTsc(step []token) bool {
	step, _ = cutNpx(step)
	return len(step) == 1 && filepath.Base(step[0].text) == "tsc"
}

// parseProgram reads the words of a last step that starts Node.js, from its program on.
func (c *Command) parseProgram(words []token) bool {
	words, npx := cutNpx(words)
	// npx would download a program that is not installed.
	if len(words) < 2 || (npx && !c.installed(words[0].text)) {
		return false
	}
	switch filepath.Base(words[0].text) {
	case "ts-node":
		// The process stops before ts-node itself, so the options of ts-node don't matter.
		return true
	case "tsx":
		c.tsx = true
		return c.parseOptions(words[1:]) && c.entry != "watch"
	case "node":
		return c.parseOptions(words[1:]) && c.entry != "inspect"
	}
	return false
}

// installed reports whether npx finds a program in the project.
func (c *Command) installed(program string) bool {
	return !strings.Contains(program, "/") && slices.ContainsFunc(nodefiles.WithParents(c.dir), func(dir string) bool {
		_, err := os.Stat(filepath.Join(dir, "node_modules", ".bin", program))
		return err == nil
	})
}

// parseOptions reads the arguments of Node.js or tsx, up to the entry.
func (c *Command) parseOptions(words []token) bool {
	for ; len(words) > 0; words = words[1:] {
		text := words[0].text
		if !strings.HasPrefix(text, "-") {
			c.entry = text
			c.entryAt = words[0].offset
			return text != ""
		}
		if plainOption().MatchString(text) {
			continue
		}
		name, value, joined := strings.Cut(text, "=")
		if !joined && len(words) > 1 {
			words = words[1:]
			value = words[0].text
		}
		if !c.parseOption(name, value) {
			return false
		}
	}
	return false
}

// parseOption reads an option that has a value.
func (c *Command) parseOption(name, value string) bool {
	switch name {
	case "--import", "--require", "-r":
		if name == "--import" && value == "tsx" {
			c.tsx = true
			return true
		}
		c.otherModules = true
		return slices.Contains(knownModules, value)
	case "--tsconfig":
		c.named = append(c.named, c.path(value))
		return true
	case "--env-file", "--env-file-if-exists":
		c.named = append(c.named, c.path(value))
		// Node.js would ignore the file's NODE_OPTIONS, because that variable loads the script that stops the process.
		return !nodefiles.MaySetOptions(c.path(value))
	}
	return false
}

func (c *Command) path(name string) string { return nodefiles.Resolve(c.dir, name) }
