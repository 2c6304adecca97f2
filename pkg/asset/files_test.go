package asset

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
)

func TestOnlyALinkThatLeadsOutsideIsRefused(t *testing.T) {
	for name, test := range map[string]struct {
		target  string
		refused bool
	}{
		"a file inside":                     {"../index.js", false},
		"a directory inside":                {"../bin", false},
		"a path that leaves and comes back": {"../../code/index.js", false},
		"an absolute path inside":           {"ROOT/code/index.js", false},
		"nothing":                           {"../../gone", false},
		"a file outside":                    {"../../code-secrets/key", true},
		"a directory outside":               {"../../code-secrets", true},
		"an absolute path outside":          {"ROOT/code-secrets/key", true},
		"another link":                      {"../../relay", true},
	} {
		t.Run(name, func(t *testing.T) {
			root := t.TempDir()
			for _, file := range []string{"code/index.js", "code/bin/run", "code/lib/a.js", "code-secrets/key"} {
				put(t, filepath.Join(root, file), file, 0o644)
			}
			link(t, "code-secrets/key", filepath.Join(root, "relay"))
			link(t, "code", filepath.Join(root, "staged"))
			link(t, strings.Replace(test.target, "ROOT", root, 1), filepath.Join(root, "code/lib/linked"))

			store := LocalBucket{Dir: t.TempDir()}
			p := Publisher{Bucket: store, TempDir: t.TempDir()}
			a := assembly.Asset{
				ID: "h1", Kind: assembly.AssetFile, Path: filepath.Join(root, "staged"), Packaging: "zip", RejectExternalLinks: true,
				Destinations: []assembly.Destination{{ID: "d", Bucket: "assets", Key: "h1.zip"}},
			}
			_, err := p.Publish(t.Context(), a, env)

			if refused := err != nil && strings.Contains(err.Error(), "leads outside it"); refused != test.refused {
				t.Errorf("got the error %v, want a refusal: %v", err, test.refused)
			}
			if _, err := os.Stat(filepath.Join(store.Dir, "assets", "h1.zip")); (err != nil) != test.refused {
				t.Errorf("looking for the archive gives %v, want it to be missing: %v", err, test.refused)
			}
		})
	}
}
