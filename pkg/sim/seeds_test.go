package sim

import (
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
)

// savedSeeds maps each seed that has found a bug to the check that keeps the bug from returning. The seed itself can't do that. It keeps
// its mode, app and fault rates, but plays another history whenever the engine's calls change.
//
// A check is a scripted test, written as "PACKAGE.TestName", or a patch in testdata/mutants that plants the bug again.
type savedSeeds map[uint64]string

var bugSeeds = savedSeeds{
	256:        "pkg/run.TestARecoveryWithoutItsLockSendsNoDeleteThatCloudControlHasRejected",
	266:        "pkg/objectstore/behind.TestAPrivateWriteFailsOnlyForAConflictOfItsOwnRun",
	565:        "pkg/objectstore/behind.TestAStateIsDeletedOnlyAfterTheRunLogIsStored",
	1193:       "pkg/run/internal/runstore.TestAnExportOutlastsItsStepButNotItsDeadline",
	1584:       "pkg/run.TestASecretIsSentAgainAfterItsUpdateHasFailed",
	2300252:    "internal/model/stackstate.TestAMoveDeletesNoEventsWhoseCopyIsNotStored",
	7310430:    "pkg/run.TestARecoveryWithoutItsLockRecordsAHandlersReplacement",
	7311600:    "pkg/run.TestANestedStackThatAnAbortedDestroyHasDeletedLeavesItsParent",
	1798382814: "pkg/run/internal/runstore.TestTheInputOfALinkNeedsTheEntryOfEveryOperationBeforeIt",
	1798408572: "pkg/run.TestAFailedUpdateWhoseResourceCannotBeReadIsSentAgain",
	1798500047: "pkg/run.TestARollbackNeverSendsThePlaceholderOfASecretWhoseDigestIsLost",
	1798500291: "pkg/run.TestARollbackNeverSendsThePlaceholderOfASecretWhoseDigestIsLost",
	1798501336: "pkg/run/internal/secrets.TestAnUpdateWhoseStateEntryIsGoneNeedsEverySecret",
	1798555059: "internal/model/stackstate.TestANestedStackWithoutItsParentIsMovedToo",
	1798558000: "internal/model/stackstate.TestANestedStackWithoutItsParentIsMovedToo",
	1798558940: "pkg/objectstore/behind.TestAReadThatOverlapsAChangeIsNotCached",
	1798600025: "pkg/run.TestACreateDoesNotGetTheIDOfAForeignResource",
	1798600059: "pkg/run.TestARecoveryWritesNoJournalForANestedStackThatWasRolledBack",
	1798700862: "pkg/run/internal/workingstate.TestASaveThatLosesARaceKeepsThePendingDeletionsOfTheWinner",
	1798711159: "pkg/run.TestARejectedCreateStaysOpenWhileAnEarlierInvocationMaySucceed",
	1798712726: "pkg/secret.TestAValueIsStoredAfterTheConflictOfAnotherWrite",
	2026127502: "pkg/run.TestAFailedCreateDoesNotClaimTheNestedStackOfALaterRun",
	2026129187: "pkg/run.TestANestedStackThatHasCreatedNothingLeavesNoJournal",
	2026137383: "pkg/run.TestADelayedRecoveryDoesNotRestoreTheJournalThatTheNextDeployHasDeleted",

	// These seeds have led to an exception to an invariant. The patch shows that the invariant still catches a bug beside the exception.
	104:        "rollback-keeps-unneeded.patch",
	128:        "given-up-in-silence.patch",
	1798603551: "claim-reads-any-journal.patch",
	2026132433: "claim-unlocks-open-run.patch",
	2026137951: "vault-listed-as-empty.patch",
}

func TestSeedsThatHaveFoundABug(t *testing.T) { bugSeeds.replay(t) }

// These seeds have once failed for a fault of the simulation, or for a cause that was not recorded. They prove no more than any other seed.
func TestOtherSavedSeeds(t *testing.T) {
	playSeeds(t, 29, 378, 2836, 6480, 500018, 1798280372, 1798305922, 1798307360, 1798312943, 1798402584, 1798415622, 1798417455, 1798663892, 2001090296, 2026130198)
}

// replay makes sure that the check of each seed exists, and plays the seeds.
func (s savedSeeds) replay(t *testing.T) {
	for seed, check := range s {
		dir, name, _ := strings.Cut(check, ".")
		if name == "patch" {
			readMutant(t, filepath.Join("testdata", "mutants", check))
		} else if !strings.Contains(readFiles(t, filepath.Join(root(t), dir, "*_test.go")), "\nfunc "+name+"(") {
			t.Errorf("nothing keeps the bug of seed %d from returning, because the test %q does not exist", seed, check)
		}
	}
	playSeeds(t, slices.Sorted(maps.Keys(s))...)
}

// playSeeds plays the given seeds, unless the -seeds flag chooses others.
func playSeeds(t *testing.T, saved ...uint64) {
	if *seeds > 0 {
		return
	}
	for _, seed := range sample.Of(t, saved) {
		t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) {
			t.Parallel()
			if r := play(t, seed, Options{}); r.Violation != "" {
				explain(t, r)
			}
		})
	}
}
