package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"
)

func repositoryOf(texts map[string]string) repository {
	files := fstest.MapFS{
		"examples/README.md": {Data: []byte("# Examples\n\n## With `--direct`, in C#\n\n```sh\n# A comment\n```\n")},
		"examples/app.ts":    {},
	}
	for name, text := range texts {
		files[name] = &fstest.MapFile{Data: []byte(text)}
	}
	return repository{files: files, url: "https://example.com/blob/main"}
}

func TestPythonMarkdownGetsTheBlocksThatGitHubShows(t *testing.T) {
	cases := []struct{ name, page, want string }{
		{
			"a block in a step",
			"1. Run:\n\n   ```sh\n   a\n     b\n   ```\n2. Read.\n\nEnd.\n",
			"1. Run:\n\n    ```sh\n    a\n      b\n    ```\n\n2. Read.\n\nEnd.\n",
		},
		{"nested lists", "- a\n  - b\n    c\n- d\n", "- a\n\n    - b\n        c\n\n- d\n"},
		{"a wide marker", "10. a\n\n    b\n", "10. a\n\n    b\n"},
		{"a list after a paragraph", "These:\n- a\n- b\n", "These:\n\n- a\n- b\n"},
		{"a directive", "a\n\n<!-- test: b\nc -->\n\nd\n", "a\n\n\nd\n"},
		{"pipes in a table", "| a |\n|---|\n| `b \\| c` d \\| e |\n", "| a |\n|---|\n| `b | c` d \\| e |\n"},
		{"a row that lacks a cell", "| a | b |\n|---|---|\n| c |\n", "| a | b |\n|---|---|\n| c |\n"},
		{"a heading that ends with a number sign", "## C# and F#\n", "## C# and F\\#\n"},
		{"Markdown in a code block", "```\na\n- b\n  c\n<!-- d -->\n```\n", "```\na\n- b\n  c\n<!-- d -->\n```\n"},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			if diff := cmp.Diff(c.want, string(toPythonMarkdown([]byte(c.page)))); diff != "" {
				t.Errorf("the page differs (-want +got):\n%s", diff)
			}
		})
	}
}

func TestOnlyLinksThatLeaveTheManualAreRewritten(t *testing.T) {
	const kept = "[a](../faq.md#b) [c](#d) [e](https://example.org/f) `[g](../../examples/app.ts)` "
	repo := repositoryOf(map[string]string{manualDir + "/faq.md": ""})
	page := kept + "[the\napp](../../examples/app.ts), [h](..) and [i](../../examples/README.md#with---direct-in-c)."

	got, err := repo.rewriteLinks(manualDir+"/reference/page.md", []byte(page))
	if err != nil {
		t.Fatal(err)
	}

	want := kept + "[the\napp](https://example.com/blob/main/examples/app.ts), [h](https://example.com/blob/main/docs) and " +
		"[i](https://example.com/blob/main/examples/README.md#with---direct-in-c)."
	if diff := cmp.Diff(want, string(got)); diff != "" {
		t.Errorf("the page differs (-want +got):\n%s", diff)
	}
}

func TestAFaultInTheManualFailsTheBuild(t *testing.T) {
	cases := []struct{ name, index, want string }{
		{"a missing file", "a\n[b](../gone.go)", "docs/README.md:2: the link to ../gone.go is broken: gone.go does not exist"},
		{"a missing page", "[a](gone.md)", manualDir + "/gone.md does not exist"},
		{"a missing heading", "[a](../examples/README.md#a-comment)", "examples/README.md has no such heading"},
		{"a link by reference", "[a]\n\n[a]: ../examples", "write this link as [TEXT](../examples)"},
		{"a page outside the tables", "[FAQ](faq.md)", manualDir + "/faq.md is not in the site's navigation"},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			err := prepare(repositoryOf(map[string]string{"docs/README.md": c.index, manualDir + "/faq.md": ""}), t.TempDir())
			if err == nil {
				t.Fatal("the build has passed")
			}
			if !strings.Contains(err.Error(), c.want) {
				t.Errorf("the error is %q, want one with %q", err, c.want)
			}
		})
	}
}

func TestTheNavigationFollowsTheIndex(t *testing.T) {
	const index = "# Manual\n\n## Start\n\n| Page | Why |\n|---|---|\n| [FAQ](faq.md) | see [locks](locks.md) |\n\n" +
		"## Guides\n\n| Topic | Pages |\n|---|---|\n" +
		"| Daily work | [`watch`](watch.md) · [Again](faq.md) · [A part](faq.md#a) · [Locks](locks.md) · [Examples](../examples) |\n"
	out := t.TempDir()
	repo := repositoryOf(map[string]string{"docs/README.md": index, manualDir + "/faq.md": "", manualDir + "/locks.md": "", manualDir + "/watch.md": ""})

	if err := prepare(repo, out); err != nil {
		t.Fatal(err)
	}

	got, err := os.ReadFile(filepath.Join(out, "mkdocs.yml"))
	if err != nil {
		t.Fatal(err)
	}
	want := configuration + `nav: [{"Contents":"README.md"},{"Start":[{"FAQ":"faq.md"}]},{"Guides":[{"Daily work":` +
		`[{"watch":"watch.md"},{"Locks":"locks.md"},{"Examples":"https://example.com/blob/main/examples"}]}]}]` + "\n"
	if diff := cmp.Diff(want, string(got)); diff != "" {
		t.Errorf("the configuration differs (-want +got):\n%s", diff)
	}
}

func TestTheCopyHasThePicturesAndNoRemovedPage(t *testing.T) {
	out := t.TempDir()
	if err := writeFile(filepath.Join(out, "docs", "removed.md"), nil); err != nil {
		t.Fatal(err)
	}

	if err := prepare(repositoryOf(map[string]string{"docs/README.md": "", "docs/plan.svg": "<svg/>"}), out); err != nil {
		t.Fatal(err)
	}

	got, err := filepath.Glob(filepath.Join(out, "docs", "*"))
	if err != nil {
		t.Fatal(err)
	}
	want := []string{filepath.Join(out, "docs", "README.md"), filepath.Join(out, "docs", "plan.svg"), filepath.Join(out, "docs", "site.css")}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("the files differ (-want +got):\n%s", diff)
	}
}

func TestTheSearchLeavesOutThePagesForMaintainersAndOnOlderReleases(t *testing.T) {
	for name, wantExcluded := range map[string]bool{
		"maintainers/testing.md": true, "reference/older-upgrades.md": true, "control-plane/upgrading.md": false, "maintainers/map.svg": false,
	} {
		files, err := convertManual(repositoryOf(map[string]string{manualDir + "/" + name: "# Title\n"}))
		if err != nil {
			t.Fatal(err)
		}

		if excluded := string(files[name]) == unsearched+"# Title\n"; excluded != wantExcluded {
			t.Errorf("%s is excluded: %t", name, excluded)
		}
	}
}
