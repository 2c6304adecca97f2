package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
)

// functions is the number of Lambda handlers that the app in examples/functions needs.
const functions = 8

// defaultModules has the npm packages of the projects. They are installed without their install scripts.
const defaultModules = "examples/orders/node_modules"

// project is a copy of examples/functions with a link to installed npm packages.
type project struct {
	dir, stack string
	edits      int
}

// newProject creates a project with a stack of the given name. It has no cdk.json yet.
func newProject(work, stack, modules string) (*project, error) {
	p := &project{dir: filepath.Join(work, stack), stack: stack}
	modules, err := filepath.Abs(cmp.Or(modules, defaultModules))
	if err != nil {
		return nil, err
	}
	problems := []error{os.MkdirAll(filepath.Join(p.dir, "handlers"), 0o755), os.Symlink(modules, filepath.Join(p.dir, "node_modules"))}
	for _, file := range []string{"functions/app.ts", "orders/package.json", "orders/package-lock.json", "orders/tsconfig.json"} {
		text, err := os.ReadFile(filepath.Join("examples", file))
		problems = append(problems, err, os.WriteFile(filepath.Join(p.dir, filepath.Base(file)), text, 0o644))
	}
	for i := range functions {
		problems = append(problems, p.writeHandler(i))
	}
	return p, errors.Join(problems...)
}

// synthesize sets the command that runs the CDK app, and then runs Slipway to write the assembly to cdk.out.
func (p *project) synthesize(ctx context.Context, slipway, command string, at *latencyProxy) error {
	settings, err := json.Marshal(map[string]any{
		"app": command, "watch": map[string]any{"include": []string{"handlers/**"}}, "context": map[string]any{"stack": p.stack},
	})
	if err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(p.dir, "cdk.json"), settings, 0o644); err != nil {
		return err
	}
	_, err = slipwayAt(slipway, "").run(ctx, at, p.dir, []string{"list"})
	return err
}

// edit changes the source file of the first Lambda handler.
func (p *project) edit() error {
	p.edits++
	return p.writeHandler(0)
}

func (p *project) writeHandler(i int) error {
	code := fmt.Appendf(nil, "export const handler = async (): Promise<string> => '%s %d %d';\n", p.stack, i, p.edits)
	return os.WriteFile(filepath.Join(p.dir, "handlers", fmt.Sprint(i, ".ts")), code, 0o644)
}
