package layout

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/golden"
)

func TestTheManualListsTheStoredFiles(t *testing.T) {
	const (
		page   = root + "/docs/maintainers/state-format.md"
		marker = "<!-- The rest of this page is generated: SLIPWAY_TEST_UPDATE=1 go test ./pkg/store/layout -->\n"
	)
	text, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	written, _, _ := strings.Cut(string(text), marker)
	golden.Check(t, page, written+marker+describe(StateBucket, "State bucket")+describe(UploadsBucket, "Uploads bucket")+describe(AssetBucket, "Asset bucket"))
}

func describe(bucket Bucket, title string) string {
	var files, access strings.Builder
	for _, e := range table {
		if e.Bucket != bucket {
			continue
		}
		key := "`" + strings.ReplaceAll(e.Pattern, "...}", "}") + "`"
		if e.Pattern == "" {
			key = "the bucket"
		}
		if !e.IsFolder() {
			fmt.Fprintf(&files, "| %s | %s | %s |\n", key, e.Contents, describeRetention(e))
		}
		if len(e.Access) > 0 {
			fmt.Fprintf(&access, "| %s | %s |\n", key, describeAccess(e.Access))
		}
	}
	text := fmt.Sprintf("\n### %s\n\n| Key | Contents | Deleted |\n|---|---|---|\n%s", title, &files)
	if access.Len() > 0 {
		text += "\n| Folder or file | Roles and their S3 actions |\n|---|---|\n" + access.String()
	}
	return text
}

func describeRetention(e *Entry) string {
	text := map[Retention]string{
		Permanent:       "never",
		WhileNeeded:     "when no longer needed",
		WithRun:         "with its run",
		WithLog:         "with its run",
		AfterLog:        "with its run",
		WhileReferenced: "by `gc`, if unused",
	}[e.Retention]
	switch {
	case !expires(e):
		return text
	case e.Retention == Permanent:
		return "by a lifecycle rule"
	}
	return text + ", or by a lifecycle rule"
}

func describeAccess(access Access) string {
	roles := map[Actions][]string{}
	for _, role := range slices.Sorted(maps.Keys(access)) {
		roles[access[role]] = append(roles[access[role]], string(role))
	}
	var parts []string
	for _, actions := range slices.Sorted(maps.Keys(roles)) {
		parts = append(parts, strings.Join(roles[actions], ", ")+": `"+strings.Join(actions.IAM(), "`, `")+"`")
	}
	return strings.ReplaceAll(strings.Join(parts, "; "), "s3:", "")
}
