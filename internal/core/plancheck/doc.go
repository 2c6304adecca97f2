// Package plancheck says what a plan amounts to. It does no I/O.
package plancheck
