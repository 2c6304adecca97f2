package jsondiff

import (
	"fmt"
	"slices"
	"sort"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
)

// Pair has the positions of an item in the old and in the new list.
type Pair struct{ Old, New int }

// None is the position of an item in a list that doesn't have it.
const None = -1

// These limits keep the time of an alignment proportional to the length of the lists. Beyond them, more items are paired by position.
const (
	// mostRepeats is how often an item may occur in a list and still be searched for.
	mostRepeats = 200
	// mostCandidates is how many combinations of changed items are rated for their similarity.
	mostCandidates = 2500
)

// Align pairs the items of two ordered lists, and returns every position of both once, in order. It first pairs the longest common
// subsequence, then similar items in the gaps, and then the rest of each gap by position.
func Align(old, new []any) []Pair {
	was := collections.Map(old, leavesOf)
	is := collections.Map(new, leavesOf)
	whole := func(l leaves) string { return l.whole }
	return around(Common(collections.Map(was, whole), collections.Map(is, whole)), Pair{}, Pair{len(old), len(new)}, func(from, to Pair) []Pair {
		similar := mostSimilar(from, to, func(i, j int) float64 {
			if _, same := SameName(old[i], new[j]); same {
				return 1
			}
			return similarity(was[i].each, is[j].each)
		})
		return around(similar, from, to, byPosition)
	})
}

// ByPosition pairs the first items of two lists with the given lengths, then the second ones, and so on.
func ByPosition(old, new int) []Pair { return byPosition(Pair{}, Pair{old, new}) }

func byPosition(from, to Pair) []Pair {
	var pairs []Pair
	for p := from; p.Old < to.Old || p.New < to.New; p = (Pair{p.Old + 1, p.New + 1}) {
		switch {
		case p.Old >= to.Old:
			pairs = append(pairs, Pair{None, p.New})
		case p.New >= to.New:
			pairs = append(pairs, Pair{p.Old, None})
		default:
			pairs = append(pairs, p)
		}
	}
	return pairs
}

// around returns the fixed pairs, and between them what fill returns for each gap. A range includes from, and excludes to.
func around(fixed []Pair, from, to Pair, fill func(from, to Pair) []Pair) []Pair {
	var pairs []Pair
	for _, p := range fixed {
		pairs = append(append(pairs, fill(from, p)...), p)
		from = Pair{p.Old + 1, p.New + 1}
	}
	return append(pairs, fill(from, to)...)
}

// Common returns the positions of a longest common subsequence of two lists. It prefers items that stay at their position.
func Common(old, new []string) []Pair {
	var head, tail []Pair
	from := Pair{}
	to := Pair{len(old), len(new)}
	for from.Old < to.Old && from.New < to.New && old[from.Old] == new[from.New] {
		head = append(head, from)
		from = Pair{from.Old + 1, from.New + 1}
	}
	for from.Old < to.Old && from.New < to.New && old[to.Old-1] == new[to.New-1] {
		to = Pair{to.Old - 1, to.New - 1}
		tail = append(tail, to)
	}
	slices.Reverse(tail)
	middle := slices.DeleteFunc(byPosition(from, to), func(p Pair) bool { return p.Old == None || p.New == None || old[p.Old] != new[p.New] })
	if moved := subsequence(old, new, from, to); len(moved) > len(middle) {
		middle = moved
	}
	return slices.Concat(head, middle, tail)
}

// subsequence finds a longest common subsequence within a range, by the algorithm of Hunt and Szymanski.
func subsequence(old, new []string, from, to Pair) []Pair {
	positions := map[string][]int{}
	for j := from.New; j < to.New; j++ {
		positions[new[j]] = append(positions[new[j]], j)
	}
	type link struct {
		Pair
		before *link
	}
	var ends []*link // ends[n] is the subsequence of n+1 items that ends earliest in the new list
	for i := from.Old; i < to.Old; i++ {
		if len(positions[old[i]]) > mostRepeats {
			continue
		}
		for _, j := range slices.Backward(positions[old[i]]) {
			n := sort.Search(len(ends), func(n int) bool { return ends[n].New >= j })
			if n == len(ends) {
				ends = append(ends, nil)
			} else if ends[n].New == j {
				continue
			}
			ends[n] = &link{Pair: Pair{i, j}}
			if n > 0 {
				ends[n].before = ends[n-1]
			}
		}
	}
	if len(ends) == 0 {
		return nil
	}
	var pairs []Pair
	for l := ends[len(ends)-1]; l != nil; l = l.before {
		pairs = append(pairs, l.Pair)
	}
	slices.Reverse(pairs)
	return pairs
}

// mostSimilar returns the pairs within a range that keep the order of both lists and have the highest total rating.
func mostSimilar(from, to Pair, rate func(i, j int) float64) []Pair {
	n := to.Old - from.Old
	m := to.New - from.New
	if n*m <= 1 || n*m > mostCandidates {
		return nil
	}
	best := make([][]float64, n+1) // best[i][j] is the highest total for the items from i and j on
	best[n] = make([]float64, m+1)
	for i := n - 1; i >= 0; i-- {
		best[i] = make([]float64, m+1)
		for j := m - 1; j >= 0; j-- {
			best[i][j] = max(best[i+1][j], best[i][j+1], best[i+1][j+1]+rate(from.Old+i, from.New+j))
		}
	}
	var pairs []Pair
	for i, j := 0, 0; best[i][j] > 0; {
		switch {
		case best[i][j] == best[i+1][j+1]+rate(from.Old+i, from.New+j):
			pairs = append(pairs, Pair{from.Old + i, from.New + j})
			i++
			j++
		case best[i][j] == best[i+1][j]:
			i++
		default:
			j++
		}
	}
	return pairs
}

// leaves describes a value for an alignment. It ignores the difference between 5 and "5", which can only affect what is paired.
type leaves struct {
	// whole is the same for equal values.
	whole string
	// each has every leaf with the keys that lead to it.
	each map[string]bool
}

func leavesOf(v any) leaves {
	var whole strings.Builder
	each := map[string]bool{}
	jsonvalue.Walk(v, nil, func(path []string, leaf any) {
		text, ok := jsonvalue.FormatScalar(leaf)
		if !ok {
			text = fmt.Sprint(leaf)
		}
		whole.WriteString(strings.Join(path, ".") + strconv.Quote(text))
		each[strings.Join(slices.DeleteFunc(slices.Clone(path), texts.IsDigits), ".")+"="+text] = true
	})
	return leaves{whole.String(), each}
}

// similarity returns the share of their leaves that two values have in common, from 0 to 1.
func similarity(a, b map[string]bool) float64 {
	shared := 0
	for leaf := range a {
		if b[leaf] {
			shared++
		}
	}
	return float64(2*shared) / float64(max(1, len(a)+len(b)))
}
