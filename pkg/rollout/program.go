// Package rollout runs deploys in stages. A flow lists the steps. Drivers, which are small Starlark programs, implement the step types.
//
// The rollout engine is also a Starlark program (engine.star). It validates and plans the flow, submits it to validators, policies and
// approvers, runs the steps and reports each one. Each driver is a separate module, and receives only the engine functions that drivers
// may use. A driver and the engine therefore can't shadow each other's names.
//
// Every interaction with the outside is a Call, which a Host performs. Replay returns the recorded results of earlier calls, so that a
// run resumes where the previous one stopped.
package rollout

import (
	_ "embed"
	"errors"
	"fmt"
	"maps"
	"strings"
	"sync"

	"go.starlark.net/starlark"
	"go.starlark.net/syntax"
)

//go:embed engine.star
var engineSource string

// engineFile is the file name of the Starlark script that runs a rollout's steps. It appears in the source positions of errors.
const engineFile = "engine.star"

// Driver is a Starlark module that adds step types to rollouts. Its deploy() function registers those step types.
type Driver struct {
	Name   string `json:"name"`
	Source string `json:"source"`
}

//go:embed stacks.star
var stacksSource string

// stacksFile is the file name of the Starlark module that implements Slipway's built-in step types.
const stacksFile = "stacks.star"

// StacksSteps is the prefix of the names of Slipway's built-in rollout step types.
const StacksSteps = "com.slipway.steps."

// Stacks returns stacks.star, the Starlark module that implements Slipway's built-in step types. The module needs a Host that provides the
// functions named builtin://slipway.*.
func Stacks() Driver { return Driver{Name: stacksFile, Source: stacksSource} }

// Program is the Starlark code of a rollout. It consists of engine.star, which runs the steps in order, and of drivers, the modules that
// implement the step types. One Program may run any number of rollouts.
type Program struct {
	engine  string
	drivers []Driver
	// compiled holds the compiled Starlark code of engine.star and of each module that adds step types. NewProgram fills it.
	compiled map[Driver]*starlark.Program
	// Hash identifies the program. A rollout can resume only with the program that started it.
	Hash string
}

// ErrNoDeploy means that a driver (a Starlark module that adds step types) lacks the deploy() function, which must register those step
// types.
var ErrNoDeploy = errors.New("it defines no function deploy()")

// options enables no Starlark extensions, such as while loops or recursion, so every program terminates.
var options = &syntax.FileOptions{}

// Hash returns a hash of the Starlark sources that a new rollout would run: the current engine.star and these drivers (modules that add
// step types). It does not run any Starlark code.
func Hash(drivers []Driver) string { return current.Hash(drivers) }

// driverGlobals lists the globals of engine.star that drivers (the Starlark modules that add step types) may use.
var driverGlobals = []string{"register", "failure", "gl_run"}

// load executes the top level of engine.star and of the drivers (the Starlark modules that add step types), and freezes their globals. The
// drivers register their step types during this call. It returns the globals of engine.star.
func (p *Program) load(thread *starlark.Thread) (starlark.StringDict, error) {
	thread.Load = modulesFor(modules)
	engine, err := p.execute(thread, Driver{engineFile, p.engine}, universe, true)
	if err != nil {
		return nil, err
	}
	thread.Load = modulesFor(driverModules)
	own := starlark.StringDict{"get_object": driverModules["module:kubernetes"]["get_object"]}
	maps.Copy(own, universe)
	for _, name := range driverGlobals {
		own[name] = engine[name]
	}
	for _, d := range p.drivers {
		globals, err := p.execute(thread, d, own, d == Stacks())
		if err != nil {
			return nil, fmt.Errorf("driver %s: %w", d.Name, err)
		}
		deploy, ok := globals["deploy"].(*starlark.Function)
		if !ok {
			return nil, fmt.Errorf("driver %s: %w", d.Name, ErrNoDeploy)
		}
		if _, err := starlark.Call(thread, deploy, nil, nil); err != nil {
			return nil, fmt.Errorf("driver %s: %w", d.Name, withPosition(err))
		}
		globals.Freeze()
	}
	engine.Freeze()
	return engine, nil
}

func (p *Program) execute(thread *starlark.Thread, d Driver, predeclared starlark.StringDict, embedded bool) (starlark.StringDict, error) {
	if p.compiled[d] == nil {
		program, err := compile(d, predeclared, embedded)
		if err != nil {
			return nil, err
		}
		p.compiled[d] = program
	}
	globals, err := p.compiled[d].Init(thread, predeclared)
	return globals, withPosition(err)
}

// compiledEmbedded caches the compiled form of the Starlark files that are embedded in Slipway: each release's engine and built-in driver.
// The key is a Driver. A rollout reloads its program each time that it resumes, and compiling takes much longer than loading. Users'
// drivers are not cached, because their number is unbounded.
var compiledEmbedded sync.Map

func compile(d Driver, predeclared starlark.StringDict, embedded bool) (*starlark.Program, error) {
	if program, ok := compiledEmbedded.Load(d); ok && embedded {
		return program.(*starlark.Program), nil
	}
	_, program, err := starlark.SourceProgramOptions(options, d.Name, d.Source, predeclared.Has)
	if err == nil && embedded {
		compiledEmbedded.Store(d, program)
	}
	return program, err
}

// ProgramError reports that a rollout's Starlark code failed or was stopped.
type ProgramError struct {
	// Position is the source position of the failure, or "" if it is unknown.
	Position string
	Err      error
}

// Error implements error.
func (e *ProgramError) Error() string {
	if e.Position == "" {
		return e.Err.Error()
	}
	return e.Position + ": " + e.Err.Error()
}

// Unwrap returns the cause.
func (e *ProgramError) Unwrap() error { return e.Err }

// withPosition adds the source position to a Starlark error.
func withPosition(err error) error {
	var eval *starlark.EvalError
	if !errors.As(err, &eval) {
		return err
	}
	out := &ProgramError{Position: position(eval.CallStack), Err: eval.Unwrap()}
	if out.Err == nil {
		out.Err = errors.New(eval.Msg)
	}
	return out
}

// position returns the source position to show for a Starlark call stack. That is the innermost frame in a driver (a module that adds step
// types). If there is no such frame, it is the innermost frame in engine.star.
func position(stack starlark.CallStack) string {
	engine := ""
	for i := range stack {
		switch pos := stack.At(i).Pos; {
		case !pos.IsValid() || strings.HasPrefix(pos.Filename(), "<"): // Skip the frame of a built-in function.
		case pos.Filename() != engineFile:
			return pos.String()
		case engine == "":
			engine = pos.String()
		}
	}
	return engine
}
