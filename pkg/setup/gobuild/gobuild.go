// Package gobuild runs the go command for the builds of Slipway itself. It has the compiler flags that those builds share, and reports how
// far a compilation is.
package gobuild

import (
	"context"
	_ "embed"
	"fmt"
	"io"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/child"
)

//go:embed flags.env
var flags string

// Env returns the environment variables of flags.env. It appends moreFlags to GOFLAGS.
func Env(moreFlags ...string) []string {
	var env []string
	for line := range strings.Lines(flags) {
		line = strings.TrimSpace(line)
		switch {
		case strings.HasPrefix(line, "GOFLAGS="):
			env = append(env, strings.Join(append([]string{line}, moreFlags...), " "))
		case line != "" && !strings.HasPrefix(line, "#"):
			env = append(env, line)
		}
	}
	return env
}

// Tool is the go command in one directory. The zero value uses the directory and the environment of this process.
type Tool struct {
	Dir string
	// Env has environment variables that override those of this process.
	Env []string
}

// Run runs the go command, and returns its standard output. An error includes the end of the command's output.
func (t Tool) Run(ctx context.Context, args ...string) (string, error) {
	var out strings.Builder
	tail, err := t.command(&out, args).Run(ctx)
	if err != nil {
		return out.String(), fmt.Errorf("go %s: %w\n%s", strings.Join(args, " "), err, tail)
	}
	return out.String(), nil
}

func (t Tool) command(stdout io.Writer, args []string) child.Command {
	// The compiler and the linker are faster if they collect garbage less often. The limit bounds what that costs for the largest AWS client.
	env := append([]string{"GOGC=400", "GOMEMLIMIT=3GiB"}, t.Env...)
	return child.Command{Line: append([]string{"go"}, args...), Dir: t.Dir, Env: env, Stdout: stdout, Silence: child.SilentFor}
}
