package releases_test

import (
	"archive/tar"
	"compress/gzip"
	"crypto/sha256"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/internal/testsupport/golden"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// A sidecar names its state by state.Digest, and loses its digests of secrets if that no longer matches. The golden files of these tests
// therefore only gain lines, for a new release or a new key. A line that changes is a bug.
const goldenDigests = "../../../pkg/state/testdata/digests/"

func TestStoredStatesKeepTheirValuesAndDigests(t *testing.T) {
	files := storedFiles{}
	files.addFolder(t, "releases", "testdata")
	files.addFolder(t, "local", "../../../pkg/mode/local/testdata/releases")
	files.addFolder(t, "state", "../../../pkg/state/testdata")

	golden.Check(t, goldenDigests+"releases.txt", files.rewrite(t))
}

// The samples lack some keys, and have no empty or damaged values. Each line of the golden file covers all values of one key.
func TestEveryValueOfAKeyKeepsItsBytesAndDigest(t *testing.T) {
	const (
		entry   = `{"physicalId":"id","resourceType":"A::B::C","properties":{"Z":"<","A":1.0},"attributes":{}%s}`
		record  = `{"version":16,"stackName":"App","outputs":{},"lastModified":1,"resources":{%s}%s}`
		sidecar = `{"version":1,"stackName":"App","region":"r","lastModified":1,"next":{"stateDigest":"d"%s}%s}`
		journal = `{"journalVersion":1,"stackName":"App","region":"r","segments":[{"timestamp":1,"reason":"r","initialDeploy":false,"operations":[]%s}]}`

		entryKeys = `constructPath observedBaselineRefusalReason observedBaselineRefused slipwayAccepted slipwayBaseline slipwayExtraItems
			slipwayLeftBy slipwayMark slipwayNoEcho slipwayOwnStack slipwayRef slipwayResolved slipwayRevision slipwaySent slipwayStackId
			slipwayUnfinished slipwayUpdatePolicy SlipwayRef unknown`
	)
	values := []string{
		`null`, `""`, `"<a&b>"`, `"\u003c"`, `true`, `false`, `0`, `1.50`, `[]`, `["b", "a"]`, `["a",1]`, `{}`, `{"z":1,"create":true,"a":{"y":null,"x":[]}}`,
		`[{"path":["Z"],"text":"{{resolve:ssm:z}}","value":"<","later":1}]`,
	}
	places := []struct{ name, file, text, keys string }{
		{"state", "state.json", fmt.Sprintf(record, "", "%s"), "slipwayFormerly slipwayHandover slipwayPreview slipwayResolved unknown"},
		{"resource", "state.json", fmt.Sprintf(record, `"R":`+entry, ""), entryKeys},
		{"orphan", "state.json", fmt.Sprintf(record, "", `,"orphans":[{"logicalId":"R","orphanedAt":1,"state":`+entry+`}]`), entryKeys},
		{"superseded", "state.json", fmt.Sprintf(record, "", `,"supersededResources":[{"logicalId":"R","state":`+entry+`}]`), entryKeys},
		{"cleanup", "sidecar.json", fmt.Sprintf(sidecar, "", `,"cleanup":[{"logicalId":"R","resource":`+entry+`}]`), entryKeys},
		{"sidecar", "sidecar.json", fmt.Sprintf(sidecar, "", "%s"),
			"app balancedNames group ignoreTags refusedDeletes reportedOrphans reuses role slipwaySeries stale twoPartNames Role unknown"},
		{"generation", "sidecar.json", fmt.Sprintf(sidecar, "%s", ""),
			"cdkAssetStorage crossStack movedAssets noEchoConditions omittedZones outside zones Zones unknown"},
		{"segment", "rollback-journal.json", fmt.Sprintf(journal, "%s"), "slipwaySeries unknown"},
	}

	var lines strings.Builder
	for _, place := range places {
		keys := strings.Fields(place.keys)
		for _, key := range append(keys, "all") {
			sum := sha256.New()
			for _, value := range values {
				fields := fmt.Sprintf(",%q:%s", key, value)
				if key == "all" {
					fields = `,"` + strings.Join(keys, `":`+value+`,"`) + `":` + value
				}

				written, digest := rewrite(t, place.file, fmt.Appendf(nil, place.text, fields))
				sum.Write(append(written, digest...))
			}
			fmt.Fprintf(&lines, "%x %s %s\n", sum.Sum(nil), place.name, key)
		}
	}

	golden.Check(t, goldenDigests+"keys.txt", lines.String())
}

// storedFiles has states, sidecars and rollback journals, by where they were found.
type storedFiles map[string][]byte

// rewrite reads and writes each file, and returns a line with the digest of each state.
func (files storedFiles) rewrite(t *testing.T) string {
	var lines strings.Builder
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if _, digest := rewrite(t, name, files[name]); digest != "" {
			fmt.Fprintln(&lines, digest, name)
		}
	}
	return lines.String()
}

// rewrite decodes and encodes a file, and checks that its values stay, in today's form. It returns a digest only for a state.
func rewrite(t *testing.T, name string, body []byte) (written []byte, digest string) {
	t.Helper()
	var decoded any
	switch path.Base(name) {
	case "sidecar.json":
		decoded = &state.Sidecar{}
	case "rollback-journal.json":
		decoded = &state.Journal{}
	default:
		decoded = &state.Record{}
	}
	if err := json.Unmarshal(body, decoded); err != nil {
		t.Fatalf("reading %s: %v\n%s", name, err, body)
	}

	written, err := format.Marshal(decoded)
	check(t, err)
	if diff := cmp.Diff(inTodaysForm(valuesOf(t, body)), valuesOf(t, written)); diff != "" {
		t.Errorf("%s has changed (-read +written):\n%s", name, diff)
	}

	rec, isState := decoded.(*state.Record)
	if !isState {
		return written, ""
	}
	digest, err = state.Digest(rec)
	check(t, err)

	again, err := state.Decode(written)
	check(t, err)
	digestAgain, err := state.Digest(again)
	check(t, err)
	want := digest
	if rec.IsConverted() {
		want = rec.Conversion.Converted
	}
	if digestAgain != want {
		t.Errorf("%s has the digest %s after a save, want %s", name, digestAgain, want)
	}
	return written, digest
}

// inTodaysForm returns the values of a file with the keys and the IDs of ingress rules that cdkd needs. It changes its argument.
func inTodaysForm(values map[string]any) map[string]any {
	for _, value := range values {
		items, isList := value.([]any)
		if !isList {
			items = []any{value}
		}
		for _, item := range items {
			if object, ok := item.(map[string]any); ok {
				inTodaysForm(object)
			}
		}
	}

	rename := func(from map[string]any, earlier, today string) {
		if value, there := from[earlier]; there {
			delete(from, earlier)
			values[today] = value
		}
	}
	rename(values, "slipwayStackId", "customResourceStackId")
	rename(values, "slipwayDeletedFirst", "oldDeletedBeforeCreate")
	if former, ok := values["slipwayFormerly"].(map[string]any); ok {
		keys := len(former)
		rename(former, "stackId", "migratedStackId")
		rename(former, "stackName", "migratedStackName")
		if len(former) < keys {
			delete(values, "slipwayFormerly")
		}
	}

	if id, _ := values["physicalId"].(string); values["resourceType"] == "AWS::EC2::SecurityGroupIngress" && strings.Count(id, "|") == 4 {
		values["physicalId"] = id[:strings.LastIndexByte(id, '|')]
	}
	return values
}

// valuesOf decodes a file without a schema. It drops the empty lists of dependencies that cdkd writes, which mean the same as none.
func valuesOf(t *testing.T, body []byte) (values map[string]any) {
	t.Helper()
	check(t, format.Unmarshal([]byte(emptyDependencies.ReplaceAllString(string(body), "")), &values))
	return values
}

var emptyDependencies = regexp.MustCompile(`,\s*"dependencies":\s*\[\]`)

func (files storedFiles) addFolder(t *testing.T, label, dir string) {
	folder := os.DirFS(dir)
	check(t, fs.WalkDir(folder, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		if strings.HasSuffix(name, ".tar.gz") {
			files.addArchive(t, path.Join(label, name), filepath.Join(dir, name))
			return nil
		}

		body, err := fs.ReadFile(folder, name)
		files.add(path.Join(label, name), body)
		return err
	}))
}

func (files storedFiles) add(name string, body []byte) {
	if slices.Contains([]string{"state.json", "full-state.json", "sidecar.json", "rollback-journal.json"}, path.Base(name)) {
		files[name] = body
	}
}

// addArchive adds the files of an archive, and the objects of its fake AWS and of its local database.
func (files storedFiles) addArchive(t *testing.T, label, archive string) {
	file, err := os.Open(archive)
	check(t, err)
	defer file.Close()
	plain, err := gzip.NewReader(file)
	check(t, err)

	dir := t.TempDir()
	var databases []string
	for entries := tar.NewReader(plain); ; {
		entry, err := entries.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		check(t, err)
		body, err := io.ReadAll(entries)
		check(t, err)
		files.add(path.Join(label, entry.Name), body)

		// A database may have its latest writes in a second file.
		base := path.Base(entry.Name)
		copied := filepath.Join(dir, strings.ReplaceAll(entry.Name, "/", "_"))
		if base == "aws.json" || strings.HasPrefix(base, "slipway.db") {
			check(t, os.WriteFile(copied, body, 0o600))
		}
		switch base {
		case "aws.json":
			files.addBuckets(t, label, copied)
		case "slipway.db":
			databases = append(databases, copied)
		}
	}

	for _, database := range databases {
		files.addDatabase(t, label, database)
	}
}

func (files storedFiles) addBuckets(t *testing.T, label, file string) {
	cloud, err := fakeaws.Load(file)
	check(t, err)
	cloud.With(func(c *fakeaws.Contents) {
		for name, bucket := range c.Buckets {
			for key, object := range bucket {
				files.add(path.Join(label, name, key), object.Body())
			}
		}
	})
}

// addDatabase uses plain SQL, because opening the store would migrate it.
func (files storedFiles) addDatabase(t *testing.T, label, file string) {
	db, err := sql.Open("sqlite", file)
	check(t, err)
	defer func() { check(t, db.Close()) }()

	rows, err := db.QueryContext(t.Context(), `SELECT key, body FROM objects`)
	check(t, err)
	for rows.Next() {
		var key, body []byte
		check(t, rows.Scan(&key, &body))
		files.add(path.Join(label, string(key)), body)
	}
	check(t, rows.Err())
}
