package planner

import (
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
)

// This file lists every rule of the planner, by phase and in the order in which the phases come. To add a rule, write its function in the
// file of its subject, and add a row. testdata/rules.txt shows the rules by situation.

// codeResourcePolicy is the code of a rule that Foresee applies too.
const codeResourcePolicy = "resource_policy"

// codeNetworkConflict is the code of a rule that both passes apply, because only a stack's own run knows the values of earlier stacks.
const codeNetworkConflict = "network_conflict"

// These rules judge a stack before its changes are planned.
var (
	// The stack's account can't be read without the role. A nested stack has the role of its parent.
	beforeLoading = phase[*planning]{
		{code: "invalid_usage", in: outermost, judge: pure((*planning).checkTimeouts)},
		{code: "role_unusable", except: []situations{inDeployment | inNested}, judge: (*planning).checkRole},
	}
	// This phase comes first, because any other error would be about a state that the caller has not seen.
	afterLoading = phase[*planning]{
		{code: "unexpected_state", judge: (*planning).checkStateIsExpected},
	}
	ofState = phase[*planning]{
		{code: "state_overwritten", judge: (*planning).warnOverwritten},
		{code: "stack_in_transit", lenient: true, judge: (*planning).checkOwnership},
		{code: workingstate.CodeUnhonoured, lenient: true, judge: pure((*planning).checkUnfinishedRollback)},
	}
	// A nested stack is destroyed and rolled back with its parent, and its name is derived.
	ofIdentity = phase[*planning]{
		{code: "wrong_group", in: destroy | rollback | outermost, judge: pure((*planning).checkMemberToRemove)},
		{code: "wrong_group", in: deploy, judge: (*planning).checkMemberToDeploy},
		{code: "invalid_stack_name", in: deploy | outermost, ifValid: true, judge: pure((*planning).checkStackName)},
		{code: "stale_plan", in: deploy | outermost, ifValid: true, lenient: true, judge: pure((*planning).checkAssetStorage)},
		{code: "assets_not_moved", in: deploy | inDeployment | outermost, judge: pure((*planning).warnOfUnmovedAssets)},
		{code: "journal_unreadable", in: deploy | destroy, ifValid: true, judge: (*planning).checkJournal},
	}
)

// These rules judge the deploy of one stack. comparison.run says which steps lie between their phases.
var (
	ofTemplate = phase[*comparison]{
		{code: "snapshot_unsupported", in: deploy, judge: pure((*comparison).checkSnapshots)},
		{code: "dependency_not_created", in: deploy, judge: pure((*comparison).checkDependsOn)},
		{code: codeInvalidMetadata, in: deploy, judge: pure((*comparison).checkMetadata)},
		{code: workingstate.CodeUnhonoured, in: deploy, lenient: true, judge: (*comparison).checkUnsettledDeletes},
	}
	ofComparison = phase[*comparison]{
		{code: codes.RevertDiffers, in: deploy, judge: pure((*comparison).warnOfRevert)},
		{code: "type_change", in: deploy, lenient: true, judge: pure((*comparison).checkCustomResources)},
	}
	ofRecreations = phase[*comparison]{
		{code: "recreate_needs_replace", in: deploy, judge: pure((*comparison).checkRecreations)},
	}
	ofParts = phase[*comparison]{
		{code: "delete_affects_released", in: deploy, judge: pure((*comparison).warnOfReleased)},
		{code: "distant_part", in: deploy | inDeployment, lenient: true, judge: (*comparison).checkDistantParts},
	}
	ofPreview = phase[*comparison]{
		{code: "preview_not_owner", in: deploy, lenient: true, judge: (*comparison).checkPreview},
	}
	// This phase is judged for each create, update and replacement.
	ofEachChange = phase[routedChange]{
		{code: "no_provider", in: deploy, judge: pure(routedChange.checkRoute)},
		{code: "attribute_unreadable", in: deploy, judge: pure(routedChange.checkNewAttributes)},
		{code: "own_stack", in: deploy, lenient: true, judge: pure(routedChange.checkOwnStack)},
		{code: "immutable_property", in: deploy, lenient: true, judge: pure(routedChange.checkImmutableProperties)},
		{code: "cloud_control_limit", in: deploy, judge: pure(routedChange.checkCloudControl)},
	}
	ofChanges = phase[*comparison]{
		{code: codeResourcePolicy, in: deploy, judge: pure((*comparison).resourcePolicies)},
		{code: "execution_role_unused", in: deploy, judge: pure((*comparison).warnOfExecutionRole)},
		{code: "secret_in_state", in: deploy, judge: pure((*comparison).warnOfClearText)},
		{code: "secret_read_back", in: deploy, judge: pure((*comparison).checkSSMValueReads)},
		{code: "secret_name_split", in: deploy, judge: pure((*comparison).warnOfSplitNames)},
		{code: "ssm_value_unread", in: deploy, judge: pure((*comparison).warnOfUnreadSSM)},
	}
	ofNeeds = phase[*comparison]{
		{code: "not_reused", in: deploy, judge: (*comparison).warnOfUnreusable},
		{code: "secret_missing", in: deploy, judge: pure((*comparison).checkSecretsAreKnown)},
		{code: "secret_uncompared", in: deploy, lenient: true, ifValid: true, judge: pure((*comparison).checkUnprovenReplacements)},
		{code: codes.DataLoss, in: deploy, lenient: true, ifValid: true, judge: pure((*comparison).checkDataLoss)},
		{code: "type_change", in: deploy | inDeployment, judge: pure((*comparison).warnOfNewTypes)},
	}
	ofImports = phase[*comparison]{
		{code: "import_unread_property", in: deploy, judge: pure((*comparison).warnOfUnread)},
		{code: codeExtraItems, in: deploy, judge: pure((*comparison).warnOfExtraItems)},
	}
	ofOutputs = phase[*comparison]{
		{code: "export_taken", in: deploy, lenient: true, judge: (*comparison).checkExportOwners},
	}
	ofHandlers = phase[*comparison]{
		{code: "response_region", in: deploy, judge: (*comparison).checkResponseRegion},
	}
	ofParameters = phase[*comparison]{
		{code: "parameters_outdated", in: deploy | outermost, judge: pure((*comparison).warnUnmatched)},
	}
)

// These rules judge what a plan deletes.
var (
	beforeDestroy = phase[*planning]{
		{code: "termination_protection", in: destroy, judge: pure((*planning).checkProtection)},
		{code: "termination_protection", in: destroy, lenient: true, judge: pure((*planning).checkProtectionOfEmptied)},
	}
	ofRemovals = phase[*planning]{
		{code: "deletion_protection", in: deploy, judge: pure((*planning).warnOfDeletionProtection)},
		{code: "deletion_protection", in: destroy, lenient: true, judge: (*planning).checkDeletionProtection},
		{code: "own_stack", in: deploy | destroy, lenient: true, judge: pure((*planning).checkOwnStackRemovals)},
		{code: "held_credential", in: deploy | rollback, lenient: true, judge: (*planning).checkHeldCredentials},
	}
	ofDeletes = phase[*planning]{
		{code: "delete_option_dropped", lenient: true, judge: pure((*planning).checkDeleteOptions)},
	}
)

// The run of a nested stack is part of an automatic rollback, or reverts a part of what its deployment has judged.
var ofReplay = phase[*planning]{
	{code: codes.DataDeleted, in: rollback, except: []situations{ownRun | inNested}, judge: (*planning).checkObstacles},
}

// This rule comes after all reads of a stack's plan.
var ofDenials = phase[*planning]{
	{code: codes.NotChecked, in: inDeployment | displayed, judge: pure((*planning).warnOfUnchecked)},
}

// These rules judge the plans of a deployment together. Their situation is that of the deployment, also for a stack that it prunes.
var (
	// This phase comes before any stack is planned.
	ofMoves = phase[*deployment]{
		{code: "move_refused", in: deploy | inDeployment | outermost, lenient: true, judge: pure((*deployment).checkDueMoves)},
	}
	// This phase is also judged after errors, because those of an older commit only follow from the move.
	ofHistory = phase[*deployment]{
		{code: "older_commit", in: deploy | inDeployment | outermost, lenient: true, judge: (*deployment).checkOlderCommit},
	}
	// This phase is also judged after errors.
	ofRequest = phase[*deployment]{
		{code: "empty_stack", in: inDeployment | outermost, judge: pure((*deployment).warnOfEmptyStacks)},
		{code: "revert_skips", in: deploy | inDeployment | outermost, judge: pure((*deployment).warnOfChoice)},
	}
	// This phase is judged for each nested stack that has been compared.
	ofNested = phase[*planning]{
		{code: "nested_output_unreadable", in: inDeployment | inNested, lenient: true, judge: pure((*planning).checkOutputReads)},
	}
	ofFamily = phase[*planning]{
		{code: "moves_between_stacks", in: inDeployment | outermost, lenient: true, judge: pure((*planning).checkMoves)},
	}
	ofOrder = phase[*deployment]{
		{code: "export_taken", in: inDeployment | outermost, judge: pure((*deployment).checkExportClaims)},
	}
	// This phase is judged for each stack and nested stack, with the readers of its family. A stack's own run judges it too.
	ofReaders = phase[readStack]{
		{code: codes.ExportInUse, in: deploy | inDeployment | outermost, judge: pure(readStack.warnOfUndecided)},
		{code: "output_in_use", in: deploy, judge: pure(readStack.warnOfEarlyDeletes)},
	}
	ofApp = phase[*deployment]{
		{code: "group_refused", in: deploy | inDeployment | outermost, lenient: true, judge: (*deployment).checkGroup},
		{code: codes.ExportInUse, in: deploy | inDeployment | outermost, judge: (*deployment).checkPrunedExports},
		{code: "prune_refused", in: deploy | inDeployment | outermost, lenient: true, judge: (*deployment).checkPruned},
	}
	// This phase is judged before the moves are shown, which changes the positions of the changes.
	ofLiveValues = phase[*deployment]{
		{code: codes.DriftFound, in: deploy | inDeployment | outermost, lenient: true, judge: pure((*deployment).checkNoDrift)},
		{code: codes.DriftUnchecked, in: deploy | inDeployment | outermost, lenient: true, ifValid: true, judge: pure((*deployment).checkAllRead)},
		{code: codes.NotAdmitted, in: deploy | inDeployment | outermost, lenient: true, ifValid: true, judge: pure((*deployment).checkMayRevert)},
		{code: "stale_plan", in: deploy | rollback | inDeployment | outermost | carriedOut, ifValid: true, judge: (*deployment).checkLiveShown},
		{code: "stale_plan", in: deploy | inDeployment | outermost | carriedOut, ifValid: true, judge: (*deployment).checkRisksShown},
		{code: "drift_accepted_value", in: deploy | inDeployment | outermost, ifValid: true, judge: pure((*deployment).warnOfAcceptedValues)},
		{code: "changed_outside", in: deploy | rollback | inDeployment | outermost, ifValid: true, judge: pure((*deployment).warnOfOverwritten)},
		{code: "repair_overwritten", in: deploy | inDeployment | outermost, ifValid: true, judge: pure((*deployment).warnOfRepairs)},
		{code: "resource_gone", in: deploy | inDeployment | outermost, ifValid: true, judge: (*deployment).warnOfGone},
		{code: "live_values_unread", in: deploy | rollback | inDeployment | outermost, ifValid: true, judge: pure((*deployment).warnOfUnreadValues)},
	}
	ofPlans = phase[*deployment]{
		{code: codes.DataDeleted, in: rollback | inDeployment | outermost, judge: (*deployment).checkStoresReturnedTo},
		{code: codes.NothingToRollBack, in: rollback | inDeployment | outermost, judge: pure((*deployment).warnOfNothingToRollBack)},
		{code: "reader_not_written_again", in: deploy | rollback | inDeployment | outermost, judge: (*deployment).warnOfStaleReaders},
		{code: codeAPINotDeployed, in: deploy | destroy | inDeployment | outermost, judge: pure((*deployment).warnOfUnservedRoutes)},
		{code: "resource_in_use", in: inDeployment | outermost, judge: (*deployment).warnOfOtherUsers},
		{code: "move_not_due", in: deploy | inDeployment | outermost, lenient: true, judge: pure((*deployment).checkNearMisses)},
		{code: "stack_has_predecessor", in: deploy | inDeployment | outermost, judge: pure((*deployment).warnOfPredecessors)},
		{code: "probable_move", in: inDeployment | outermost, judge: pure((*deployment).suggestMoves)},
		{code: codeHiddenChange, in: deploy | inDeployment | outermost | carriedOut, judge: (*deployment).warnOfHiddenChanges},
		{code: "cdk_asset_storage", in: deploy | inDeployment | outermost, judge: pure((*deployment).warnOfCDKGarbageCollection)},
		{code: "preview_uses_outside", in: deploy | inDeployment | outermost, judge: pure((*deployment).warnOfOutsideUses)},
	}
	ofDestinations = phase[*deployment]{
		{code: "asset_destination", in: deploy | inDeployment | outermost, lenient: true, judge: pure((*deployment).checkDestinations)},
	}
	// This phase is also judged for a deployment that only publishes.
	ofAssets = phase[*deployment]{
		{code: "asset_untrusted", in: deploy | inDeployment | outermost | carriedOut, judge: (*deployment).checkPublishers},
	}
	// This phase comes last, so that nobody is asked to agree to a deploy that would be refused anyway.
	ofLosses = phase[*deployment]{
		{code: codes.DataLoss, in: deploy | inDeployment | outermost | carriedOut, ifValid: true, judge: (*deployment).checkLosses},
	}
	// This phase is judged for each stack that has no state yet.
	ofNewStack = phase[*planning]{
		{code: "name_in_cloudformation", in: deploy | inDeployment | outermost, judge: pure((*planning).checkDuplicate)},
		{code: "exported_to_cloudformation", in: deploy | inDeployment | outermost, lenient: true, judge: pure((*planning).checkExported)},
	}
	ofTargets = phase[*deployment]{
		{code: "recreate_target_missing", in: inDeployment | outermost, judge: pure((*deployment).checkRecreateTargets)},
	}
	// A diff creates nothing, and often runs with few permissions, so it gets only the rule that needs no request.
	ofAccount = phase[*planning]{
		{code: codes.NameTaken, in: deploy | inDeployment | carriedOut, judge: (*planning).checkNames},
		{code: "type_not_in_region", in: deploy | inDeployment | carriedOut, judge: pure((*planning).checkNewTypes)},
		{code: codeNetworkConflict, in: deploy | inDeployment, lenient: true, judge: (*planning).checkConflicts},
	}
	// The next two phases are also judged after errors.
	ofSlots = phase[*deployment]{
		{code: "slot_conflict", in: inDeployment | outermost, lenient: true, judge: pure((*deployment).checkHiddenSlotConflicts)},
		{code: "slot_conflict", in: deploy | destroy | inDeployment | outermost, lenient: true, judge: pure((*deployment).checkNotifications)},
	}
	ofOmitted = phase[*deployment]{
		{code: "managed_by_cloudformation", in: deploy | inDeployment | outermost, lenient: true, judge: pure((*deployment).checkOmitted)},
	}
	// A plan run judges this phase also after errors, to report all that is in the way at once.
	ofDestroyed = phase[*deployment]{
		{code: codes.ExportInUse, in: destroy | inDeployment | outermost, judge: (*deployment).checkReadersOfDestroyed},
	}
)

// These rules have the last word on a stack's plan.
var (
	// The deployment checked this before any lock was taken. It may have relied on an importing stack being destroyed first.
	underLock = phase[*planning]{
		{code: codes.ExportInUse, in: destroy | ownRun, judge: (*planning).checkImporters},
		{code: "asset_untrusted", in: deploy | ownRun | outermost, judge: (*planning).checkPublishersAgain},
		{code: codeNetworkConflict, in: deploy | ownRun, judge: (*planning).checkConflicts},
	}
	// The run that destroys or rolls back a nested stack is either part of an automatic rollback, or it is determined by the state and the
	// rollback journal that its parent's plan is bound to.
	ofApproval = phase[*planning]{
		{code: "stale_plan", in: ownRun, except: []situations{destroy | rollback | inNested}, judge: (*planning).checkApproved},
	}
	// A deploy destroys the stacks that it prunes.
	ofOwnLosses = phase[*planning]{
		{code: codes.DataLoss, in: deploy | destroy | ownRun, except: []situations{destroy | inNested}, judge: (*planning).checkOwnLosses},
	}
	// A nested stack is also destroyed to roll back its creation, and policies don't apply to rollbacks.
	ofPolicies = phase[*planning]{
		{code: "policy_violation", in: deploy | destroy, except: []situations{destroy | ownRun | inNested}, lenient: true, judge: (*planning).checkPolicies},
	}
)
