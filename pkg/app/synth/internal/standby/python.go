package standby

import (
	"cmp"
	"path/filepath"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

var (
	pythonProgram = lazy.Regexp(`^python(3(\.\d+)?)?$`)
	// pythonOptions are known to leave alone how Python finds its modules.
	pythonOptions = []string{"-u", "-B", "-O", "-OO"}
	// pythonLaunchers has the programs whose command "run" starts Python, with the options of that command which name no file or package.
	pythonLaunchers = map[string][]string{
		"uv":     {"--frozen", "--locked", "--no-sync", "--no-dev", "--offline", "--quiet", "-q", "--"},
		"poetry": {"--"},
	}
	// pythonSettingFiles choose the interpreter and the packages of a Python app. They count in addition to settingFiles.
	pythonSettingFiles = []string{
		".python-version", ".venv/pyvenv.cfg", "pyproject.toml", "uv.toml", "poetry.toml",
		"uv.lock", "poetry.lock", "pylock.toml", "Pipfile.lock", "requirements.txt",
	}
)

// parsePython reads the words of a last step that starts Python, from its program on. assigns reports whether the step sets a variable.
// The command is unchanged if the result is false.
func (c *Command) parsePython(words []token, getenv func(string) string, assigns func(string) bool) bool {
	if len(words) < 2 || assigns("PYTHONPATH") {
		return false
	}
	named := []string{filepath.Join(cmp.Or(getenv("PYENV_ROOT"), filepath.Join(c.home, ".pyenv")), "version")}
	if options, ok := pythonLaunchers[filepath.Base(words[0].text)]; ok && words[1].text == "run" {
		// uv would read the files that this variable lists before they are saved.
		if getenv("UV_ENV_FILE") != "" || assigns("UV_ENV_FILE") {
			return false
		}
		// Plugins of Poetry read this file.
		named = append(named, c.path(".env"))
		words = withoutOptions(words[2:], options...)
	}
	if len(words) == 0 || !pythonProgram().MatchString(filepath.Base(words[0].text)) {
		return false
	}
	words = withoutOptions(words[1:], pythonOptions...)
	if len(words) == 0 || strings.HasPrefix(words[0].text, "-") || !strings.HasSuffix(words[0].text, ".py") {
		return false
	}
	c.python = true
	c.pythonPath = getenv("PYTHONPATH")
	c.entry = words[0].text
	c.entryAt = words[0].offset
	c.named = named
	return true
}
