package e2e

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/internal/testsupport/advice"
	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/plan/appmoves"
	"github.com/slipway-cdk/slipway/pkg/plan/plancheck"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
)

// regressionMovesWalks is regressionDataWalks for TestRandomWalksLoseNoDataWithMoves.
var regressionMovesWalks = []uint64{
	7710017, // An entry was ignored because its target had an overridden logical ID, and still had the path of its source.
	9031025, // A chain ended where one entry had a construct path, and the next had the logical ID that is derived from it.
}

// TestRandomWalksLoseNoDataWithMoves records each rename in the commit's file of moves. Three environments deploy the commits at different
// times and skip some, and two of them also go back. Besides the three laws of TestRandomWalksLoseNoData, it checks two more:
//
//   - a store stays in use as long as the commits only rename or move it;
//   - the environment that only goes forwards is refused only if an old address is in use again.
func TestRandomWalksLoseNoDataWithMoves(t *testing.T) {
	const commits = 4
	takeDataWalks(t, dataWalkSeeds(1, sample.Of(t, regressionMovesWalks)), func(w *dataWalk, recording *shopRecording) {
		m := &movesWalk{dataWalk: w}
		m.begin(recording)
		for range commits {
			m.commit()
			for _, env := range m.environments {
				m.catchUp(env)
			}
		}
	})
}

// movesWalk is a team that never runs a refactor before a deploy, unless a deploy tells it to.
type movesWalk struct {
	*dataWalk
	environments []*shopEnvironment
}

type shopEnvironment struct {
	*dataWorld
	name string
	// goesBack is true if the environment also deploys older commits.
	goesBack bool
	// oldest and newest enclose the commits that it has tried since its last successful deploy, and that one.
	oldest, newest int
	// inUse has the stores after that deploy, by type.
	inUse map[string]liveID
}

func (m *movesWalk) begin(recording *shopRecording) {
	references := oneOf(m.dataWalk, []string{"strong", "weak", "weak"})
	plain := slices.IndexFunc(recording.Assemblies, func(v *shopVariant) bool { return v.References == references && len(v.Edits) == 0 })
	m.commits = []*shopVariant{recording.Assemblies[plain]}
	if m.chance(40) {
		m.group = []string{"--group", "shop"}
	}
	m.environments = []*shopEnvironment{
		{dataWorld: m.dataWorld, name: "production"},
		{dataWorld: newDataWorld(m.dataLog, "staging", m.rng.Uint64()|1), name: "staging", goesBack: true},
		{dataWorld: newDataWorld(m.dataLog, "test", m.rng.Uint64()|1), name: "test", goesBack: true},
	}
	for _, env := range m.environments {
		if !m.deployIn(env, 0, "") {
			m.Fatal("the first commit can't be deployed")
		}
	}
}

func (m *movesWalk) app(commit *shopVariant) []moves.Stack {
	dir, err := commit.write(m.dir, "")
	m.must(err)
	asm, err := assembly.Read(dir)
	m.must(err)
	return appmoves.Stacks(asm, asm.Stacks, func(s *assembly.Stack) addrs.StackRef { return addrs.StackRef{Name: s.Name} })
}

// commit edits the app, and adds the moves of its resources to the file as `slipway refactor --write` does. Most edits are renames.
func (m *movesWalk) commit() {
	previous := m.head()
	edited := m.edited(previous)
	for tries := 0; tries < 2 && !onlyMoves(previous, edited); tries++ {
		edited = m.edited(previous)
	}
	app := m.app(edited)
	writer := moves.NewWriter(app, nil)
	var entries []moves.Entry
	for _, pair := range renames(m.app(previous), app) {
		if !moves.MovesByEntry(pair[1]) {
			continue
		}
		stackPath, _, _ := pair[0].SplitPath()
		more, err := writer.Spell(moves.Pair{From: pair[0], To: pair[1]}.Closest(), stackPath)
		m.must(err)
		entries = append(entries, more...)
	}
	next := *edited
	next.commit = len(m.commits)
	var err error
	next.moves, _, err = moves.Add(previous.moves, entries, moves.InApp(app))
	m.must(err)
	m.commits = append(m.commits, &next)
	m.note("\ncommit %d: %s\n%s", next.commit, &next, next.moves)
}

// renames pairs the resources that only one of two apps has: by their logical IDs, or else as the only ones of their type.
func renames(before, after []moves.Stack) (pairs [][2]moves.Resource) {
	only := func(in, notIn []moves.Stack) (list []moves.Resource) {
		for _, s := range in {
			list = append(list, s.Resources...)
		}
		return slices.DeleteFunc(list, func(r moves.Resource) bool {
			return r.Type == "AWS::CloudFormation::Stack" || slices.ContainsFunc(notIn, func(s moves.Stack) bool {
				return slices.ContainsFunc(s.Resources, func(other moves.Resource) bool { return other.String() == r.String() })
			})
		})
	}
	gone := only(before, after)
	arrived := only(after, before)
	for _, from := range gone {
		otherType := func(r moves.Resource) bool { return r.Type != from.Type }
		candidates := slices.DeleteFunc(slices.Clone(arrived), otherType)
		if i := slices.IndexFunc(candidates, func(to moves.Resource) bool { return to.LogicalID == from.LogicalID }); i >= 0 {
			pairs = append(pairs, [2]moves.Resource{from, candidates[i]})
		} else if len(candidates) == 1 && len(slices.DeleteFunc(slices.Clone(gone), otherType)) == 1 {
			pairs = append(pairs, [2]moves.Resource{from, candidates[0]})
		}
	}
	return pairs
}

// keepsResource reports whether an edit leaves a store's properties as they are, apart from its policies.
func keepsResource(edit string) bool {
	return slices.Contains([]string{"", "moved", "renamed", "nested", "pinned", "retained"}, edit)
}

func onlyMoves(a, b *shopVariant) bool {
	for _, thing := range slices.Concat(slices.Collect(maps.Keys(a.Edits)), slices.Collect(maps.Keys(b.Edits))) {
		if a.Edits[thing] != b.Edits[thing] && (!keepsResource(a.Edits[thing]) || !keepsResource(b.Edits[thing])) {
			return false
		}
	}
	return true
}

// catchUp lets an environment skip the last commit, deploy it, fail at it, or go back.
func (m *movesWalk) catchUp(env *shopEnvironment) {
	last := len(m.commits) - 1
	steps := []dataStep{
		{4, func() {}}, {5, func() { m.deployIn(env, last, "") }}, {2, func() { m.deployIn(env, last, m.changedStack()) }},
	}
	if env.goesBack {
		steps = append(steps, dataStep{5, func() {
			m.deployIn(env, last, oneOf(m.dataWalk, []string{"", "", m.changedStack()}))
			m.deployIn(env, m.rng.IntN(last), "")
		}})
	}
	m.takeOne(steps...)
}

// deployIn deploys a commit and approves its plan. If it is refused as an older commit, the team follows the advice and tries again.
func (m *movesWalk) deployIn(env *shopEnvironment, index int, failing string) bool {
	m.dataWorld = env.dataWorld
	m.note("%s deploys commit %d", env.name, index)
	commit := m.commits[index]
	env.oldest = min(env.oldest, index)
	env.newest = max(env.newest, index)
	args := slices.Concat([]string{"deploy", "--all", "--require-approval", plancheck.Stateful}, m.group,
		[]string{"--force-stateful-recreation", "--replace", "--allow-handler-change"})
	if m.group != nil && m.chance(50) {
		args = append(args, "--prune")
	}
	args = m.withApp(commit, failing, args...)
	s := m.run(true, args...)
	if s.code != command.ExitDone && !s.started && !env.goesBack && !m.bringsBack(env) {
		m.violated("an environment that only goes forwards was refused", "commit %d", index)
	}
	if !s.started && strings.Contains(s.printed.String(), "To deploy this commit, first move back") {
		m.tally.add("an older commit was refused")
		user := advice.User{ // The judge checks the stores after each command.
			Run: func(args ...string) advice.Outcome {
				typed := m.run(true, args...)
				return advice.Outcome{Code: typed.code, Text: typed.printed.String()}
			},
			Deploy: func() advice.Outcome {
				if s = m.run(true, args...); s.started && failing != "" {
					return advice.Outcome{} // The walk makes this deploy fail.
				}
				return advice.Outcome{Code: s.code, Text: s.printed.String()}
			},
		}
		if err := user.Follow(advice.Outcome{Code: s.code, Text: s.printed.String()}); err != nil {
			m.violated("the advice for an older commit has failed", "%v", err)
		}
	}
	if movedResources.MatchString(s.printed.String()) {
		m.tally.add("a deploy has moved resources")
	}
	if s.code == command.ExitDone {
		m.checkKept(env, commit)
		env.oldest, env.newest = index, index
	}
	return s.code == command.ExitDone
}

// bringsBack reports whether the commits since an environment's last deploy remove a store, so that its old address may be in use again.
func (m *movesWalk) bringsBack(env *shopEnvironment) bool {
	return slices.ContainsFunc(m.commits[env.oldest:env.newest], func(v *shopVariant) bool {
		return slices.Contains(slices.Collect(maps.Values(v.Edits)), "removed")
	})
}

// checkKept checks that the app uses the same stores as before, unless a commit has changed more than their addresses. The database
// is left out, because the CDK derives the names of its parts from its path.
func (m *movesWalk) checkKept(env *shopEnvironment, commit *shopVariant) {
	all, err := commit.resources()
	m.must(err)
	before := env.inUse
	env.inUse = map[string]liveID{}
	for _, r := range all {
		thing := shopStores[r.typeName]
		if !slices.Contains([]string{"bucket", "queue", "table"}, thing) {
			continue
		}
		env.inUse[r.typeName] = m.deployedAt(r).liveID
		changed := slices.ContainsFunc(m.commits[env.oldest:env.newest+1], func(v *shopVariant) bool { return !keepsResource(v.Edits[thing]) })
		if was, had := before[r.typeName]; had && !changed && was != env.inUse[r.typeName] {
			m.violated(fmt.Sprintf("a rename has given the app another %s", thing), "%s was %s", r.id, was.identifier)
		}
	}
}

// movedResources matches the result of a deploy that has moved resources, and the warning of one that has then failed.
var movedResources = regexp.MustCompile(`the deploy has moved|: \d+ moved`)
