package planner

import (
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// situation says why a stack is being planned. Rules and steps ask it, and infer nothing from which of their inputs are nil.
type situation struct {
	// command is a deploy, a destroy or a rollback. A stack that a deploy prunes, and a nested stack that it removes, are destroyed.
	command runlog.Command
	pass    pass
	nested  bool
	// displayed is true if the plan is never carried out, as in slipway diff.
	displayed bool
}

// pass is one of the two times that each stack is planned. The package comment describes them.
type pass int

const (
	deploymentPass pass = iota
	ownRunPass
)

// situationOf returns the situation of the outermost stacks in the plan of a deployment.
func situationOf(req request.Request) situation {
	at := situation{command: req.Command, pass: deploymentPass, displayed: req.Options.Lenient}
	if at.command == runlog.CommandPlan {
		at.command = req.Of
	}
	return at
}

// below returns the situation of a nested stack for which the given command is planned.
func (at situation) below(command runlog.Command) situation {
	at.command = command
	at.nested = true
	return at
}

// severity returns the severity of a problem that blocks a deploy. A diff only warns of it.
func (at situation) severity() diag.Severity {
	if at.displayed {
		return diag.Warning
	}
	return diag.Error
}

// situations is a set of situations. The constants of one group are alternatives, and a set that names none of a group has all of them.
// For example, deploy|destroy|ownRun has the own runs of both commands, nested or not. The zero value has every situation.
type situations uint

const (
	deploy situations = 1 << iota
	destroy
	rollback

	inDeployment
	ownRun

	outermost
	inNested

	carriedOut
	displayed
)

var situationGroups = []situations{deploy | destroy | rollback, inDeployment | ownRun, outermost | inNested, carriedOut | displayed}

// has reports whether the set has a situation.
func (set situations) has(at situation) bool {
	one := at.set()
	for _, group := range situationGroups {
		if set&group != 0 && set&group&one == 0 {
			return false
		}
	}
	return true
}

// set returns the set that has only this situation.
func (at situation) set() situations {
	command := deploy
	switch at.command {
	case runlog.CommandDestroy:
		command = destroy
	case runlog.CommandRollback:
		command = rollback
	}
	choose := func(first bool, a, b situations) situations {
		if first {
			return a
		}
		return b
	}
	return command | choose(at.pass == ownRunPass, ownRun, inDeployment) | choose(at.nested, inNested, outermost) | choose(at.displayed, displayed, carriedOut)
}
