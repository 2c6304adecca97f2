//go:build unix && !localonly

package e2e

import (
	"os"
	"path/filepath"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeplane"
	"github.com/slipway-cdk/slipway/pkg/asset/assetstore"
	"github.com/slipway-cdk/slipway/pkg/asset/image"
	"github.com/slipway-cdk/slipway/pkg/lib/cachedir"
)

// These steps of the upgrade tests check that the caches and the asset storage of an earlier release are still used.

func (u *upgrade) imageIsPublished(registry string) {
	u.Helper()
	place := image.Place{Account: fakeaws.Account, Region: fakeaws.Region, Repository: "images", Tag: "server"}
	if has, err := (image.Folder{Dir: registry}).Has(u.Context(), place); err != nil || !has {
		u.Errorf("the image is not in %s: %v", registry, err)
	}
}

// lookupIsNotRepeated synthesizes an app that would run twice if its lookup were not cached in cdk.context.json.
func (u *upgrade) lookupIsNotRepeated(synth string) {
	u.Chdir("lookup")
	defer u.Chdir("..")
	for _, name := range []string{"runs", "built", "assembly"} {
		u.check(os.RemoveAll(name))
	}
	u.run(synth)
	if runs, err := os.ReadFile("runs"); err != nil || string(runs) != "run\n" {
		u.Errorf("the app recorded the runs %q, want one: %v", runs, err)
	}
	for _, name := range []string{"built", "assembly/manifest.json"} { // The settings in cdk.json cause both files to be written.
		_, err := os.Stat(name)
		u.check(err)
	}
}

// lastAccountIsRecognized checks that Slipway can still read the file in which the old release cached the last account ID. Slipway rewrites
// that file unless it finds the credentials' account there. An unchanged modification time therefore proves that it understood the file.
func (u *upgrade) lastAccountIsRecognized() {
	file, old := filepath.Join(cachedir.Path(), "account"), time.Unix(1e9, 0)
	u.check(os.Chtimes(file, old, old))
	u.run("state list", "partner-web", "europe")
	if info, err := os.Stat(file); err != nil || !info.ModTime().Equal(old) {
		u.Errorf("the file with the last account was rewritten: %v", err)
	}
}

func (u *upgrade) assetStorageIsReadable() {
	got, err := assetstore.Read(u.Context(), u.bucket(fakeplane.StateBucket), "eu-north-1")
	if want := (assetstore.Storage{Bucket: "own-assets", Repository: "own-images"}); err != nil || got != want {
		u.Errorf("the asset storage is %+v, want %+v: %v", got, want, err)
	}
}
