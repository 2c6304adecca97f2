// Package resolver gathers the values that a stack's template depends on from outside its own state: parameters, conditions, SSM
// parameters, availability zones, registered resource types, and the exports and outputs of other stacks. It also expands macros, and
// enforces the rules for exports. Package intrinsic then evaluates the template's functions against these values.
//
// To plan a stack, the planner gets its template from [MacroRunner.Source] and its [FactSet] from [Gatherer.Gather]. It checks the changed
// exports with an [ExportGuard], and adds what the stack will publish to [EarlierStacks] for the stacks that follow.
//
// # Terms
//
//   - The facts are the gathered values of one stack. They are fixed for the whole run.
//   - A producer is a stack that publishes an export or an output. An importer is a stack that reads an export with Fn::ImportValue.
//   - A reader is an importer, or a stack that reads an output with Fn::GetStackOutput. That is a weak reference. Both kinds order stacks
//     and postpone deletions, and only an import makes Slipway refuse a change.
//   - An earlier stack is one that is planned before this one in the same deployment. A value is pending if it is unknown until an
//     earlier stack has been deployed.
//   - An external stack has no state in this state bucket. It belongs to CloudFormation, or to another account's bucket.
//   - A NoEcho parameter is kept if an earlier deploy was given its value and this run is not. Package secrets explains the consequences.
//
// # Files
//
//   - facts.go: FactSet, Gather and the interfaces to the account.
//   - parameters.go, conditions.go: which value each parameter gets, and conditions that depend on secret or unknown parameters.
//   - lookups.go, types.go: SSM parameters, the attributes for Rules, and registered resource types.
//   - schemas.go: extending the embedded schemas from the registry, and the errors without it.
//   - references.go: which exports and outputs a stack can see. references_external.go reads external stacks, and references_secret.go
//     reads secret outputs.
//   - references_stored.go, placeholder.go: recovering the deployed value of a reference that is out of scope.
//   - madeup.go: the values that the sandbox makes up.
//   - earlier.go: what earlier stacks will publish.
//   - readers.go, readers_values.go: the readers of a stack, and whether they still have an earlier value.
//   - exports_guards.go, exports_order.go: which exports may change, and the order of stacks.
//   - macros.go, macros_source.go, macros_expansion.go: expanding macros in CloudFormation.
package resolver
