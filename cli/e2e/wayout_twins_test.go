package e2e

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/internal/testsupport/advice"
	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// This file follows advice in apps that have several stacks of one name.

const (
	twinRegion  = "eu-west-1"
	twinAccount = "222222222222"
	// atHome begins the address of a stack in the sandbox's default account and region.
	atHome = "123456789012/us-east-1/"
)

// TestTheAdviceSparesTwins runs the tests of advice once more. The app then has each stack also in another region and in another account.
// These twins keep their first templates, and no advised command may change them.
func TestTheAdviceSparesTwins(t *testing.T) {
	tests := map[string]func(*testing.T){
		"older commit":     TestTheWayOutOfAnOlderCommit,
		"rollout":          TestTheWayOutOfADeletedResourceInARollout,
		"older function":   TestTheAdviceOfAnOlderCommitKeepsAFunction,
		"renamed database": TestTheWayOutOfARenamedDatabase,
		"mapping":          TestTheAdviceInOneEnvironmentServesTheMappingOfTheNext,
		"renamed stack":    TestTheWayOutOfARenamedStackWithANewGrant,
		"VPC":              TestTheAdviceMovesAVPCToAnotherStack,
		"skipped rename":   TestTheWayOutOfASkippedRename,
		"both stacks":      TestTheWayOutOfAMoveThatNeedsBothStacks,
		"orphan":           TestTheWayOutOfANameThatTheStacksOwnOrphanHas,
		"TableV2":          TestTheWayFromTableToTableV2,
	}
	maps.Copy(tests, knownFailures())
	for _, name := range sample.Of(t, slices.Sorted(maps.Keys(tests))) {
		t.Run(name, tests[name])
	}
}

func (w groupWorld) hasTwins() bool { return strings.HasPrefix(w.Name(), "TestTheAdviceSparesTwins/") }

func (w groupWorld) isTwin(stack addrs.StackRef) bool {
	return w.hasTwins() && (stack.Region == twinRegion || stack.Account == twinAccount)
}

// twinsOf returns the twins of the app's stacks, and writes the templates of the new ones.
func (w groupWorld) twinsOf(stacks []testfiles.Stack) (twins []testfiles.Stack) {
	if !w.hasTwins() {
		return nil
	}
	for _, s := range stacks {
		for _, twin := range []testfiles.Stack{{ID: s.ID + "Region", Region: twinRegion}, {ID: s.ID + "Account", Account: twinAccount, Region: localRegion}} {
			twin.Name, twin.Protected = s.ID, s.Protected
			twins = append(twins, twin)
			if _, err := os.Stat(filepath.Join(w.app, twin.ID+".json")); err == nil {
				continue
			}
			own := strings.NewReplacer(`"`+s.ID+`/`, `"`+twin.ID+`/`, `"inner.json"`, `"`+twin.ID+`.inner.json"`)
			for from, to := range map[string]string{s.ID + ".json": twin.ID + ".json", "inner.json": twin.ID + ".inner.json"} {
				if body, err := os.ReadFile(filepath.Join(w.app, from)); err == nil {
					w.write(to, own.Replace(string(body)))
				}
			}
		}
	}
	return twins
}

// twinStates implements advice.User.Twins.
func (w groupWorld) twinStates() map[string]string {
	states, err := advice.States(w.Context(), w.plane, w.isTwin)
	if err != nil || w.hasTwins() && len(states) == 0 {
		w.Fatalf("no twin is deployed: %v", err)
	}
	return states
}

func TestAnAddressPlacesAnEnvironmentAgnosticStack(t *testing.T) {
	t.Parallel()
	w := groupWorld{inProcess: newInProcess(t, oneQueue)}
	const address = twinAccount + "/" + twinRegion + "/App"
	w.expect(1, "deploy App "+address+" --yes", "no stack matches")
	w.expect(1, "deploy "+address+" --yes --account 444455556666", "no stack matches")
	w.expect(1, "deploy "+address+"s --yes", "no stack matches")
	w.expect(0, "deploy "+address+" --yes", "again with --account="+twinAccount+" --region="+twinRegion)
	w.expect(0, "state show "+address)
	w.expect(1, "state show "+atHome+"App", "has no state")
}

// The stack that has left the app has the name that is the construct ID of its successor.
func TestTheAdviceForAStackThatHasLeftSparesItsSuccessor(t *testing.T) {
	w := newGroupWorld(t)
	w.synth("Api", oneQueue, "Shop", oneTopic)
	w.expect(0, deployAll)
	w.write("manifest.json", testfiles.Manifest(testfiles.Stack{ID: "Api"}, testfiles.Stack{ID: "Shop", Name: "Store"}))
	u := w.user(deployAll)
	text := u.Deploy().Text
	_, last, _ := strings.Cut(text, "If you no longer need it")
	w.follow(u, advice.Outcome{Code: command.ExitFailed, Text: last}, "slipway destroy")
	w.wantStacks("Api", "Store")
}
