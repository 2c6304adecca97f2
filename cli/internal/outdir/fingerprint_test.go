package outdir

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// The hashes are those of FileSystem.fingerprint in aws-cdk-lib 2.280.0.
func TestAnAssetMatchesTheHashThatTheCDKComputes(t *testing.T) {
	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, "a"), 0o700); err != nil {
		t.Fatal(err)
	}
	for name, content := range map[string]string{
		"a/b.txt": "one\r\ntwo\r", "a.bin": "\x00\r\n", "B": "", "latin": "\xe4 \xff\xf0\x9f",
		"split": strings.Repeat("x", 8190) + "€" + strings.Repeat("y", 8190) + "\r\nz",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	const plain = "9c39cc6d51c568f452b51630ea8a1f8fea749177342dd539aaf078808d05dfce"
	for name, c := range map[string]struct {
		path, salt, hash string
		want             bool
	}{
		"a directory":   {"", "", plain, true},
		"a salt":        {"", "pr-1", "9d45164b70cebc319d3798a9ffa88da5ea71f464d0028e2a49c986954437e92e", true},
		"other options": {"", "", "4141cfc19d2e9e1ebf54e1eb640277c1621cd75e85cf9f127603b790a153158c", true},
		"a file":        {"a/b.txt", "", "4b41606141302affb6ac2656b26790cd940637c68444ec86a9c7c1891b88f367.txt", true},
		"other content": {"a", "", plain, false},
	} {
		content, err := ReadFingerprint(filepath.Join(dir, c.path))
		if err != nil {
			t.Fatal(err)
		}
		if got := content.Matches("asset."+c.hash, c.salt); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
