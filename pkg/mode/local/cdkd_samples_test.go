//go:build outsidedata

package local

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/outsidedata"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
)

// Each case rolls back from the files of a failed cdkd deploy. If the samples include the files from cdkd's own rollback, the result must
// match those files.
func TestTheJournalsThatCdkdHasWrittenAreReplayed(t *testing.T) {
	for _, c := range []struct{ from, to, stack string }{
		{"06-failures/04-state-show", "06-failures/05-rollback", "Fail"},
		{"06-failures/06-no-rollback-again", "06-failures/05-rollback", "Fail"},
		{"06-failures/10-first-deploy-no-rollback", "06-failures/11-first-rollback", "First"},
		{"06-failures/12-first-auto-rollback-partially-fails", "06-failures/13-first-rollback-after", "First"},
		// These cases have nothing left to roll back, and cdkd ran no rollback, so the state is unchanged.
		{"06-failures/02-update-fails-auto-rollback", "06-failures/02-update-fails-auto-rollback", "Fail"},
		{"01-basic/06-replace-reversed-by-rollback", "01-basic/06-replace-reversed-by-rollback", "Basic"},
		{"01-basic/05-replace-refused", "01-basic/05-replace-refused", "Basic"},
		// These cases roll back a stack's first deploy, so no state remains.
		{"06-failures/00-initial-deploy-fails-auto-rollback-intr", "", "Intr"},
		{"06-failures/20-commadelimitedlist-default-not-coerced", "", "Intr"},
		{"09-lock-interrupt/07-state-after-interrupt", "", "Intrp"},
	} {
		t.Run(c.from, func(t *testing.T) {
			checkRollback(t, outsidedata.CdkdSamples(t), c.from, c.to, c.stack)
		})
	}
}

// TestTheStateOfANestedStackIsUpToDate loads state files written by cdkd into a store. It compares them with the deployed assembly and
// with the previous version of that assembly.
func TestTheStateOfANestedStackIsUpToDate(t *testing.T) {
	nestedSample := filepath.Join(outsidedata.CdkdSamples(t), "07-nested")
	const kid = "Parent~KidNestedStackKidNestedStackResource09D9D03C"
	for _, c := range []struct{ records, app, want string }{
		{"01-deploy", "01-deploy", "Parent: 3 same\n" + kid + ": 2 same\n"},
		{"02-nochange", "01-deploy", "Parent: 3 same\n" + kid + ": 2 same\n"},
		{"03-update", "03-update", "Parent: 3 same\n" + kid + ": 2 same\n"},
		// The parent's SSM parameter reads an output of the nested stack, which this update does not change.
		{"01-deploy", "03-update", "Parent: update KidNestedStackKidNestedStackResource09D9D03C TemplateURL 2 same\n" +
			kid + ": update TD925BC7E DisplayName 1 same\n"},
	} {
		t.Run(c.records+" with "+c.app, func(t *testing.T) {
			p := openPlane(t, Options{Dir: t.TempDir(), Account: "000000000000"})
			root := filepath.Join(nestedSample, c.records, "s3")
			err := filepath.WalkDir(root, func(path string, _ fs.DirEntry, err error) error {
				if err != nil || filepath.Base(path) != "state.json" {
					return err
				}
				body, err := os.ReadFile(path)
				if err != nil {
					return err
				}
				key, err := filepath.Rel(root, path)
				put(t, p, filepath.ToSlash(key), body)
				return err
			})
			if err != nil {
				t.Fatal(err)
			}
			app := readAssembly(t, filepath.Join(nestedSample, c.app, "assembly"))
			app.Stacks = slices.DeleteFunc(app.Stacks, func(s *assembly.Stack) bool { return s.Name != "Parent" })
			h, list := recursiveDiff(t, p, app, nil)
			if got := brief(list); got != c.want {
				t.Errorf("got\n%swant\n%s%s", got, c.want, describeRun(t, p, h))
			}
			for _, v := range list {
				if len(v.Outputs) > 0 && c.records[:2] == c.app[:2] {
					t.Errorf("%s: outputs %v", v.Stack, v.Outputs)
				}
			}
		})
	}
}
