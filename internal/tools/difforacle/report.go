package main

import (
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"sort"
	"strings"
	"text/tabwriter"
)

// verdicts lists what a property change can do to a resource, from the mildest to the most disruptive. "maybe" means a possible
// replacement. A tool that Slipway is compared with returns "unknown" instead if it does not know the property.
var verdicts = [...]string{"none", "update", "maybe", "replace"}

const unknown = "unknown"

// matrix counts the tested changes for each pair of verdicts: Slipway's, and that of an oracle (an independent source to compare with).
type matrix map[[2]string]int

func (m matrix) agreement() (same, all int) {
	for cell, n := range m {
		if cell[1] == unknown {
			continue
		}
		all += n
		if cell[0] == cell[1] {
			same += n
		}
	}
	return same, all
}

func (m matrix) print(w io.Writer, title string) {
	same, all := m.agreement()
	fmt.Fprintf(w, "\n%s: %d of %d agree, %.2f %%\n", title, same, all, percent(same, all))
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintf(table, "ours \\ theirs\t%s\t%s\t\n", strings.Join(verdicts[:], "\t"), unknown)
	for _, ours := range verdicts {
		fmt.Fprintf(table, "%s\t", ours)
		for _, theirs := range append(slices.Clone(verdicts[:]), unknown) {
			fmt.Fprintf(table, "%d\t", m[[2]string{ours, theirs}])
		}
		fmt.Fprintln(table)
	}
	_ = table.Flush() // the error is ignored, because a failed write shows as a table that is cut short
}

func percent(part, all int) float64 {
	if all == 0 {
		return 0
	}
	return 100 * float64(part) / float64(all)
}

func rank(verdict string) int { return slices.Index(verdicts[:], verdict) }

// stricter returns the stricter of two verdicts. An unknown verdict ranks lowest.
func stricter(a, b string) string {
	if rank(b) > rank(a) {
		return b
	}
	return a
}

// disagreement identifies a property on which Slipway and the oracles disagree, and holds their verdicts.
type disagreement struct{ typ, path, ours, cfndiff, registry string }

type report struct {
	cfndiff, registry matrix
	// real and everyType count how Slipway's verdicts compare with the stricter verdict of cloudformation-diff and the registry schema.
	// real covers resources from real templates. everyType covers one made-up resource of each type.
	real, everyType matrix
	// reordered tallies the verdicts for changes that only reorder a list. For these changes, Slipway is compared only with the registry
	// schemas.
	reordered matrix
	kinds     map[string]int
	differ    map[disagreement]int
	// lax counts the property changes that replace the resource according to cloudformation-diff or the registry schema, but that Slipway
	// treats as an in-place update or as no change.
	lax        map[disagreement]int
	subjects   map[string]int
	allowed    []exception
	usedExcept map[exception]int
}

// compare reads the tested changes and prints how Slipway's verdicts compare with those of cloudformation-diff and the registry schemas.
// It fails if too few verdicts agree, or if Slipway misses a replacement for which decisions.md has no exception.
func compare(w io.Writer, docs string, least float64, files []string) error {
	allowed, err := exceptions(docs)
	if err != nil {
		return err
	}
	r := &report{
		cfndiff: matrix{}, registry: matrix{}, real: matrix{}, everyType: matrix{}, reordered: matrix{},
		kinds: map[string]int{}, differ: map[disagreement]int{}, lax: map[disagreement]int{}, subjects: map[string]int{},
		allowed: allowed, usedExcept: map[exception]int{},
	}
	if err := r.read(files); err != nil {
		return err
	}
	r.print(w)
	return r.checkAgreement(least)
}

func (r *report) read(files []string) error {
	var subjects []subject
	var results [2][][]string
	for i, file := range files {
		f, err := os.Open(file)
		if err != nil {
			return err
		}
		if i == 0 {
			err = lines(f, func(s subject) error { subjects = append(subjects, s); return nil })
		} else {
			err = lines(f, func(v []string) error { results[i-1] = append(results[i-1], v); return nil })
		}
		f.Close()
		if err != nil {
			return fmt.Errorf("reading %s: %w", file, err)
		}
	}
	for i, result := range results {
		if len(result) != len(subjects) {
			return fmt.Errorf("%s answers %d of %d resources", files[i+1], len(result), len(subjects))
		}
	}
	for i, s := range subjects {
		r.subjects[s.Source]++
		for j, p := range s.Pairs {
			r.add(s, p, results[0][i][j], results[1][i][j])
		}
	}
	return nil
}

func (r *report) add(s subject, p pair, cfndiff, registry string) {
	r.kinds[p.Kind]++
	if p.Kind == "reorder" {
		// cloudformation-diff sees every reordered list as a change, so Slipway's verdict is compared only with the registry schema's.
		r.reordered[[2]string{p.Ours, registry}]++
		return
	}
	at := disagreement{typ: s.Type, path: p.Path, ours: p.Ours, cfndiff: cfndiff, registry: registry}
	joint := stricter(cfndiff, registry)
	cell := [2]string{p.Ours, joint}
	if s.Source == "schema" {
		r.everyType[cell]++
	} else {
		r.real[cell]++
	}
	r.cfndiff[[2]string{p.Ours, cfndiff}]++
	r.registry[[2]string{p.Ours, registry}]++
	if joint != unknown && joint != p.Ours {
		r.differ[at]++
	}
	if joint == "replace" && rank(p.Ours) < rank("maybe") {
		if e, ok := r.findException(at); ok {
			r.usedExcept[e]++
		} else {
			r.lax[at]++
		}
	}
}

func (r *report) findException(at disagreement) (exception, bool) {
	for _, e := range r.allowed {
		if e.typ == at.typ && e.covers(at.path) {
			return e, true
		}
	}
	return exception{}, false
}

func (r *report) print(w io.Writer) {
	fmt.Fprintf(w, "%d changes of %d resources (%s)\nby kind: %s\n", sum(r.kinds), sum(r.subjects), counts(r.subjects), counts(r.kinds))
	r.cfndiff.print(w, "@aws-cdk/cloudformation-diff")
	r.registry.print(w, "registry schemas (cfn-lint)")
	r.real.print(w, "the harder of the two, resources of templates")
	r.everyType.print(w, "the harder of the two, one resource of every type")
	r.reordered.print(w, "reordered lists, registry schemas")
	fmt.Fprintf(w, "\nwhere we differ from the harder of the two (type, path: ours; cloudformation-diff; registry; pairs):\n")
	printDisagreements(w, r.differ)
	fmt.Fprintf(w, "\nreplacements that an oracle sees and we do not, by decision (internal/tools/difforacle/decisions.md):\n")
	for _, e := range r.allowed {
		fmt.Fprintf(w, "  %s %s: %d pairs\n", e.typ, e.path, r.usedExcept[e])
	}
}

func printDisagreements(w io.Writer, places map[disagreement]int) {
	list := slices.Collect(maps.Keys(places))
	sort.Slice(list, func(i, j int) bool {
		a := list[i]
		b := list[j]
		return strings.Join([]string{a.typ, a.path, a.ours, a.cfndiff}, " ") < strings.Join([]string{b.typ, b.path, b.ours, b.cfndiff}, " ")
	})
	for _, p := range list {
		fmt.Fprintf(w, "  %s %s: %s; %s; %s; %d\n", p.typ, p.path, p.ours, p.cfndiff, p.registry, places[p])
	}
}

func (r *report) checkAgreement(least float64) error {
	same, all := r.real.agreement()
	if all < 5000 {
		return fmt.Errorf("only %d changes of real resources were compared", all)
	}
	if percent(same, all) < least {
		return fmt.Errorf("%.2f %% agree, want %.2f %%", percent(same, all), least)
	}
	for _, e := range r.allowed {
		if r.usedExcept[e] == 0 {
			return fmt.Errorf("the decision on %s %s in the documentation is about nothing", e.typ, e.path)
		}
	}
	if len(r.lax) > 0 {
		var b strings.Builder
		printDisagreements(&b, r.lax)
		return fmt.Errorf("replacements that an oracle sees and we do not, without a decision:\n%s", b.String())
	}
	return nil
}

func sum(m map[string]int) (n int) {
	for _, v := range m {
		n += v
	}
	return n
}

func counts(m map[string]int) string {
	var parts []string
	for _, k := range slices.Sorted(maps.Keys(m)) {
		parts = append(parts, fmt.Sprintf("%s %d", k, m[k]))
	}
	return strings.Join(parts, ", ")
}
