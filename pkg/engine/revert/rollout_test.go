package revert

import (
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
)

// byRollout returns the deploy of the nth rollout.
func byRollout(n int) deployed.Source {
	id := string(rune('0' + n))
	return deployed.Source{Run: "run" + id, Rollout: id, Version: id, Commit: "commit" + id, Time: time.Unix(int64(n), 0)}
}

func versionOf(n int, repeats ...deployed.Source) deployed.Version {
	source := byRollout(n)
	return deployed.Version{Source: source, File: source.Run, Content: source.Commit, Repeats: repeats}
}

func historyOf(name string, has deployed.Source, versions ...deployed.Version) *History {
	return &History{StackRef: addrs.StackRef{Name: name}, ETag: "etag", Record: deployed.Record{StateETag: "etag", Has: &has, Versions: versions}}
}

// Rollout 3 has changed only Web, which returns to rollout 1.
func TestAnUnchangedStackIsCalledAfterADeployThatItRuns(t *testing.T) {
	web := historyOf("Web", byRollout(3), versionOf(3), versionOf(1))
	for name, c := range map[string]struct {
		versions []deployed.Version
		commit   string
	}{
		"rollout 1 has found it unchanged": {[]deployed.Version{versionOf(0, byRollout(3), byRollout(1))}, "commit1"},
		"rollout 2 has changed only it":    {[]deployed.Version{versionOf(2, byRollout(3)), versionOf(1)}, "commit2"},
		"rollout 2 has created it":         {[]deployed.Version{versionOf(2, byRollout(3))}, "commit2"},
	} {
		t.Run(name, func(t *testing.T) {
			data := historyOf("Data", byRollout(3), c.versions...)

			decision := DecideAfterFailure([]*History{data, web}, "3", false)

			if got := decision.Stacks[data.String()].Commit; got != c.commit {
				t.Errorf("the stack is called after %q, want %q", got, c.commit)
			}
		})
	}
}
