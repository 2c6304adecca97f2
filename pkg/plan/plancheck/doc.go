// Package plancheck answers two questions about a plan, for every command and mode. It does no I/O.
//
//   - What does the plan amount to? [Count] and [Summary] are the only counts of a plan, and [Reaches] decides on its approval levels.
//   - Does it go beyond the plan that was approved? [Beyond] returns the differences, and its caller words the error. What an approval
//     guarantees depends on how the plan was approved. The table in rules.go has each [Rule] with its reason, and checks.go has its checks.
package plancheck
