//go:build outsidedata

package comparison

import (
	"bytes"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	_ "modernc.org/sqlite" // It registers the driver.
)

// outcome is what one program has printed and stored during one command.
type outcome struct {
	// local is the directory of --local after the command.
	local    string
	exitCode int
	// documents has the decoded output, and the headers and files that the command has written, by names that have no run IDs.
	documents map[string]any
	// sandbox has the words of the simulated resources and of the stacks' physical IDs and attributes.
	sandbox words
}

// comparedFiles are the base names of the stored files that are compared.
var comparedFiles = []string{"request.json", "view.json", "plan.json", "state.json", "sidecar.json"}

// savedPlan is the name of a plan file in the directory of --local. The file is compared too.
const savedPlan = "saved.json"

// readStored adds what the directory has, and the directory earlier did not have.
func (o *outcome) readStored(earlier string) error {
	const (
		runs    = `SELECT run_id, body FROM runs ORDER BY created, run_id`
		objects = `SELECT key, body FROM objects WHERE CAST(key AS TEXT) LIKE '%.json' ORDER BY key`
		models  = `SELECT identifier, model FROM resources UNION ALL SELECT identifier, model FROM requests UNION ALL SELECT '', response FROM responses`
	)
	headers, errRuns := newRows(o.local, earlier, "slipway.db", runs)
	files, errFiles := newRows(o.local, earlier, "slipway.db", objects)
	resources, errResources := newRows(o.local, "", "sandbox.db", models)
	var runNames []string
	for _, h := range headers {
		name := o.addRun(h.body)
		runNames = append(runNames, h.key, name)
	}
	for _, f := range files {
		// A deployment that fails leaves the requests of the runs that it has not started.
		if id := path.Base(path.Dir(f.key)); path.Base(f.key) == "request.json" && !slices.Contains(runNames, id) {
			runNames = append(runNames, id, "(not started: "+firstStack(f.body)+")")
		}
	}
	if body, err := os.ReadFile(filepath.Join(o.local, savedPlan)); err == nil {
		o.documents[savedPlan] = decode(body)
	}
	o.sandbox = words{}
	withoutIDs := strings.NewReplacer(runNames...)
	for _, f := range files {
		if slices.Contains(comparedFiles, path.Base(f.key)) {
			o.documents[withoutIDs.Replace(f.key)] = decode([]byte(f.body))
		}
		if path.Base(f.key) == "state.json" {
			o.sandbox.addGenerated(f.body)
		}
	}
	for _, r := range resources {
		o.sandbox.add(r.key + " " + r.body)
	}
	return errors.Join(errRuns, errFiles, errResources)
}

// addRun adds a header, and returns its name, such as "(deploy Web us-east-1 1)". The number counts the runs that are otherwise alike.
func (o *outcome) addRun(header string) string {
	var h struct {
		Command string
		Stack   struct{ Region, Name string }
	}
	_ = json.Unmarshal([]byte(header), &h) // A damaged header shows as a difference.
	for n := 1; ; n++ {
		name := "(" + strings.Join(strings.Fields(fmt.Sprintln(h.Command, h.Stack.Name, h.Stack.Region, n)), " ") + ")"
		if o.documents[name] == nil {
			o.documents[name] = decode([]byte(header))
			return name
		}
	}
}

// firstStack describes the first stack of a request.
func firstStack(request string) string {
	var r struct {
		Cleanup bool
		Stacks  [1]struct{ Account, Region, Name string }
	}
	_ = json.Unmarshal([]byte(request), &r) // A damaged request shows as a difference.
	return fmt.Sprint(r)
}

type row struct{ key, body string }

// newRows returns the rows that a query finds in a database of the directory dir, and not in that of the directory earlier.
func newRows(dir, earlier, database, query string) ([]row, error) {
	now, err := readRows(filepath.Join(dir, database), query)
	if err != nil || earlier == "" {
		return now, err
	}
	old, err := readRows(filepath.Join(earlier, database), query)
	bodies := map[string]string{}
	for _, r := range old {
		bodies[r.key] = r.body
	}
	return slices.DeleteFunc(now, func(r row) bool { return bodies[r.key] == r.body }), err
}

func readRows(file, query string) (list []row, err error) {
	if _, err := os.Stat(file); errors.Is(err, os.ErrNotExist) {
		return nil, nil // The command has ended before it opened the directory.
	}
	db, err := sql.Open("sqlite", file)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	rows, err := db.Query(query)
	if err != nil {
		return nil, err
	}
	for rows.Next() {
		var r row
		if err := rows.Scan(&r.key, &r.body); err != nil {
			return nil, errors.Join(err, rows.Close())
		}
		list = append(list, r)
	}
	return list, rows.Err()
}

// decode returns the value of a JSON document, or the lines of any other text.
func decode(text []byte) any {
	var value any
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	if json.Valid(text) && decoder.Decode(&value) == nil {
		return value
	}
	lines := []any{}
	for line := range strings.Lines(string(text)) {
		lines = append(lines, strings.TrimSuffix(line, "\n"))
	}
	return lines
}

// hasFailedRun reports whether the command has started to change a stack, and has failed.
func (o *outcome) hasFailedRun() bool {
	printed, _ := o.documents["stdout"].(map[string]any)
	runs, _ := printed["runs"].([]any)
	return slices.ContainsFunc(runs, func(run any) bool {
		fields, _ := run.(map[string]any)
		counts, _ := fields["counts"].(map[string]any)
		return counts["failed"] != nil && counts["failed"] != json.Number("0")
	})
}
