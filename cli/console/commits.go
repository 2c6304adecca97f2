package console

import (
	"context"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/state"
)

const (
	gitTimeout = 2 * time.Second
	// maxSubjectBytes is the maximum displayed length of a commit's subject line, in bytes.
	maxSubjectBytes = 200
)

// commits finds the subjects of commits in the user's git checkout, because a run records only the hash. It is safe for concurrent use.
type commits struct {
	// dir is a directory in the git checkout. If it is "", commit subjects are not looked up.
	dir string

	mu sync.Mutex
	// subjects maps commit hashes to subject lines. The value is "" for a commit that is not in the checkout.
	subjects map[string]string
}

// describe fills in each run's commit subject (the first line of the commit message), if the user's git checkout has the commit.
func (c *commits) describe(ctx context.Context, runs []*heading) {
	if c.dir == "" {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	hashOf := func(run *heading) string { return strings.TrimSuffix(audit.Commit(run.Commit), "-dirty") }
	var unknown []string
	for _, run := range runs {
		if _, known := c.subjects[hashOf(run)]; !known && hashOf(run) != "" {
			unknown = append(unknown, hashOf(run))
		}
	}
	if len(unknown) > 0 {
		c.read(ctx, slices.Compact(slices.Sorted(slices.Values(unknown))))
	}
	for _, run := range runs {
		run.Subject = c.subjects[hashOf(run)]
	}
}

func (c *commits) read(ctx context.Context, hashes []string) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), gitTimeout)
	defer cancel()
	git := exec.CommandContext(ctx, "git", "--no-optional-locks", "log", "--no-walk", "--ignore-missing", "--no-show-signature", "--format=%H %s", "--stdin")
	git.Dir, git.Stdin = c.dir, strings.NewReader(strings.Join(hashes, "\n")+"\n")
	git.Env = append(os.Environ(), "GIT_NO_LAZY_FETCH=1") // without this setting, a partial clone would fetch each missing commit from its remote
	out, _ := git.Output()                                // The error is ignored: without git or a repository, the page shows only the commit hashes.
	lines := strings.Split(string(out), "\n")
	if c.subjects == nil {
		c.subjects = map[string]string{}
	}
	for _, hash := range hashes {
		c.subjects[hash] = ""
		if i := slices.IndexFunc(lines, func(line string) bool { return strings.HasPrefix(line, hash) }); i >= 0 {
			_, subject, _ := strings.Cut(lines[i], " ")
			c.subjects[hash] = texts.Clip(state.Printable(subject), maxSubjectBytes)
		}
	}
}
