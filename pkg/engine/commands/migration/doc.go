// Package migration moves stacks from and to CloudFormation. It builds on package draft, which also has the tests of the commands, and
// finds live resources with package imports.
//
// # Terms
//
//   - A handover moves a whole stack from CloudFormation to Slipway, or back.
//   - A marker is the state.Handover that each state has during a handover.
//
// # Handovers
//
// Slipway and CloudFormation share no transaction, so for a while both track the resources. Slipway does not act on a stack that has a
// marker. At every point at least one of the two tracks each resource, and at most one can delete it.
//
// A migration from CloudFormation has these steps:
//
//  1. Save the states, with markers.
//  2. Make CloudFormation retain all resources.
//  3. Commit, by setting Decided in the marker.
//  4. Delete the CloudFormation stacks, parents first. A stack that serves cfn-init releases its resources instead, and becomes the
//     signal receiver.
//  5. Remove the markers.
//
// An export to CloudFormation has these:
//
//  1. Add the markers.
//  2. Import the resources into CloudFormation with Retain policies, nested stacks first and at most 200 at a time.
//  3. Commit.
//  4. Update the CloudFormation stack to the app's template, which has the real policies.
//  5. Remove the states.
//
// A failure before the commit is rolled back. An interrupted run leaves the markers, and the next run uses them and the stacks in
// CloudFormation to find out where to continue.
//
// # Files
//
//   - handover.go has what both directions share. migrate.go and deployed.go migrate from CloudFormation, and readers.go finds the
//     stacks that depend on the one that is handed over.
//   - check.go drafts a migration, for both the check and the migration itself. check_locate.go reads the live resources, and
//     check_compare.go compares the draft with them and with CloudFormation. check_findings.go collects the findings.
//   - check_stacks.go checks several stacks, without a run.
//   - check_recover.go and check_match.go recover the attributes of custom resources, and check_applied.go stores the values that count
//     as applied.
//   - assets.go records that a stack keeps the asset storage of cdk bootstrap, and says what happens if it does not.
//   - text.go restores the characters that GetTemplate loses, and receiver.go keeps cfn-init working.
//   - export.go, export_plan.go and export_templates.go export to CloudFormation. export_obstacles.go has the rules for what can't be
//     exported, which a migration reports too. export_receiver.go replaces the signal receiver, whose name the exported stack needs.
package migration
