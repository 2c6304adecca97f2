// Package style contains tests that enforce the coding rules that no linter checks.
package style
