package version

import (
	"os"
	"runtime/debug"
	"strings"
	"testing"

	"golang.org/x/mod/semver"
)

const commit = "f579eef0123456789abcdef0123456789abcdef0"

func TestTheSourceIsReadFromTheBuildInformation(t *testing.T) {
	vcs := func(modified string) []debug.BuildSetting {
		return []debug.BuildSetting{{Key: "vcs.revision", Value: commit}, {Key: "vcs.modified", Value: modified}}
	}
	const pseudo = "v0.0.0-20261225120000-f579eef01234"
	clone, other := debug.Module{Path: Module, Version: pseudo}, debug.Module{Path: "example.com/tool"}
	for _, c := range []struct {
		name        string
		info        debug.BuildInfo
		want        Build
		dev, tagged string
	}{
		{"a clean clone", debug.BuildInfo{Main: clone, Settings: vcs("false")}, Build{Commit: commit}, "1.0.0-dev+f579eef", "1.0.0"},
		{"a clone with changes", debug.BuildInfo{Main: clone, Settings: vcs("true")}, Build{Commit: commit, Modified: true}, "1.0.0-dev+f579eef.dirty", "1.0.0+f579eef.dirty"},
		{"a clone without a stamp", debug.BuildInfo{Main: debug.Module{Path: Module, Version: "(devel)"}}, Build{}, "1.0.0-dev", "1.0.0"},
		{
			"a module at a commit", debug.BuildInfo{Main: debug.Module{Path: Module, Version: pseudo, Sum: "h1:x"}},
			Build{Commit: "f579eef01234", ModuleVersion: pseudo, Sum: "h1:x"}, "1.0.0-dev+f579eef", "1.0.0",
		},
		{
			"a tagged dependency of another program", debug.BuildInfo{Main: other, Settings: vcs("true"), Deps: []*debug.Module{{Path: Module, Version: "v1.0.0", Sum: "h1:x"}}},
			Build{ModuleVersion: "v1.0.0", Sum: "h1:x"}, "1.0.0-dev", "1.0.0",
		},
		{
			"a replaced dependency", debug.BuildInfo{Main: other, Settings: vcs("false"), Deps: []*debug.Module{{Path: Module, Version: "v1.0.0", Sum: "h1:x", Replace: &other}}},
			Build{}, "1.0.0-dev", "1.0.0",
		},
	} {
		got := of(&c.info)
		if dev, tagged := got.release("1.0.0-dev"), got.release("1.0.0"); got != c.want || dev != c.dev || tagged != c.tagged {
			t.Errorf("%s: got %+v, %s and %s; want %+v, %s and %s", c.name, got, dev, tagged, c.want, c.dev, c.tagged)
		}
	}
}

func TestTheChangelogBeginsWithThisVersion(t *testing.T) {
	if !semver.IsValid("v" + Number) {
		t.Errorf("%s is not a valid semantic version", Number)
	}
	text, err := os.ReadFile("../../../CHANGELOG.md")
	if err != nil {
		t.Fatal(err)
	}
	_, first, _ := strings.Cut(string(text), "\n## ")
	if want := strings.TrimSuffix(Number, "-dev") + " "; !strings.HasPrefix(first, want) {
		t.Errorf("the first section of the changelog is not about %s", want)
	}
}
