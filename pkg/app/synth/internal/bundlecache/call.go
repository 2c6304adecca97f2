package bundlecache

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/app/synth/internal/nodefiles"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/lib/limits"
)

// plainOption matches the options for which it is known which files esbuild reads and writes.
var plainOption = lazy.Regexp(`^--((bundle|minify(-syntax|-whitespace|-identifiers)?|keep-names|sourcemap|sources-content|tree-shaking|` +
	`target|format|charset|log-level|log-limit|conditions|packages)(=|$)|(external|loader|define|banner|footer|drop|pure|log-override):|` +
	`legal-comments=(none|inline|eof)$|main-fields=(main|module)(,main|,module)?$)`)

// call is a call of esbuild.
type call struct {
	// key has the directory, NODE_PATH, the program and the arguments.
	key          string
	dir, program string
	nodePath     []string
	// entries has the entry points and the injected modules.
	entries   []string
	tsconfig  string
	sourceMap bool
	// began is a time before esbuild has started, by the clock of the file system.
	began time.Time
}

// readCall reads a file with the fields of a call's key, each of which ends with a zero byte. It returns false if the call can't be cached.
func readCall(file string) (call, bool) {
	text, err := input.File(file, limits.Settings)
	fields := strings.Split(strings.TrimSuffix(string(text), "\x00"), "\x00")
	if err != nil || len(fields) < 3 {
		return call{}, false
	}
	c := call{key: string(text), dir: fields[0], nodePath: filepath.SplitList(fields[1]), program: fields[2]}
	_, c.began = stateOf(file)

	var writesFile, forNode bool
	for _, arg := range fields[3:] {
		switch {
		case strings.HasPrefix(arg, "--outfile="):
			writesFile = true
		case arg == "--platform=node": // For a browser, package.json can redirect any import.
			forNode = true
		case strings.HasPrefix(arg, "--tsconfig="):
			c.tsconfig = c.path(strings.TrimPrefix(arg, "--tsconfig="))
		case strings.HasPrefix(arg, "--inject:"), !strings.HasPrefix(arg, "-"):
			c.entries = append(c.entries, strings.TrimPrefix(arg, "--inject:"))
		case !plainOption().MatchString(arg):
			return call{}, false
		}
		c.sourceMap = c.sourceMap || strings.HasPrefix(arg, "--sourcemap")
	}
	return c, writesFile && forNode && isNative(c.program)
}

func (c call) path(name string) string { return nodefiles.Resolve(c.dir, name) }

// isNative reports whether a program is not a script, which could start any version of esbuild.
func isNative(program string) bool {
	file, err := os.Open(program)
	if err != nil {
		return false
	}
	defer file.Close()

	start := make([]byte, 2)
	_, err = io.ReadFull(file, start)
	return err == nil && string(start) != "#!"
}
