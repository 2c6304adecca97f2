// Package cputime measures processor time, which does not grow with the load of the machine as real time does. It covers the whole
// process, so a test that uses it must not run in parallel with others.
package cputime
