// Package e2e has the scenario tests of the command line: walks, ways out of failures, upgrades, laws, incidents and moves. It has no other
// code.
//
// A scenario runs whole command lines against the sandbox or a fake AWS, either with [command.Run] or as child processes. Tests that need
// the private names of package command are in that package.
package e2e
