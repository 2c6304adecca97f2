// Package planewalk has the random walk that judges the views of a control plane. It has only tests, which `make plane-walks` runs.
//
// A team deploys, uploads, rolls out, reverts and cancels an app with two environments, while AWS fails or stalls, approvers decide, and
// freezes begin and end. The commands, the console's API, the functions and the state machines are the real ones, and run in virtual time.
// Each version writes its own values into the resources, so the cloud shows which version runs.
//
//   - walk_test.go has the steps, and judge_test.go the rules that must hold after each of them.
//   - revert_test.go has the step and the rule of `slipway revert`.
//   - views_test.go reads the board, and takes the actions that views offer.
//   - app_test.go has the app, cloud_test.go its resources and alarms, and plane_test.go the control plane.
package planewalk
