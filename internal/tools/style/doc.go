// Package style has the tests for the rules about source code that no linter checks.
package style
