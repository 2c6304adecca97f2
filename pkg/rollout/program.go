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

// engineFile is the file name in the engine's source positions.
const engineFile = "engine.star"

// Driver is a program that implements some step types. Its deploy() function registers those types.
type Driver struct {
	Name   string `json:"name"`
	Source string `json:"source"`
}

//go:embed stacks.star
var stacksSource string

// stacksFile is the name of the built-in driver.
const stacksFile = "stacks.star"

// StacksSteps is the prefix of the step types of the built-in driver.
const StacksSteps = "com.slipway.steps."

// Stacks returns the built-in driver. The driver needs a Host that provides the functions named builtin://slipway.*.
func Stacks() Driver { return Driver{Name: stacksFile, Source: stacksSource} }

// Program is the Starlark rollout engine together with a set of drivers, which implement the step types. It may run any number of rollouts.
type Program struct {
	engine  string
	drivers []Driver
	// compiled holds the compiled code of the engine and of each driver. NewProgram fills it.
	compiled map[Driver]*starlark.Program
	// Hash identifies the program. A rollout can resume only with the program that started it.
	Hash string
}

// ErrNoDeploy means that a driver doesn't define the function that registers its step types.
var ErrNoDeploy = errors.New("it defines no function deploy()")

// options enables no Starlark extensions, such as while loops or recursion, so every program terminates.
var options = &syntax.FileOptions{}

// NewProgram checks the drivers and returns the program. An error includes the driver's name and, if known, the line number.
func NewProgram(drivers []Driver) (*Program, error) { return current.NewProgram(drivers) }

// Hash returns the hash of the program that consists of the current engine and these drivers. It does not run any Starlark code.
func Hash(drivers []Driver) string { return current.Hash(drivers) }

// driverGlobals lists the engine's globals that drivers may use.
var driverGlobals = []string{"register", "failure", "gl_run"}

// load executes the engine and the drivers, and freezes their globals. The drivers register their step types during this call. It returns
// the engine's globals.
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

// ProgramError reports that a program failed or was stopped.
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

// position returns the source position of the innermost stack frame that is in a driver. If no frame is in a driver, it returns the
// innermost position in the engine.
func position(stack starlark.CallStack) string {
	engine := ""
	for i := range stack {
		switch pos := stack.At(i).Pos; {
		case !pos.IsValid() || strings.HasPrefix(pos.Filename(), "<"): // a built-in function
		case pos.Filename() != engineFile:
			return pos.String()
		case engine == "":
			engine = pos.String()
		}
	}
	return engine
}
