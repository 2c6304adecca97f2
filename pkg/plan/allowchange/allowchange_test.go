package allowchange

import (
	"slices"
	"strings"
	"testing"
)

func TestAnInvalidValueSaysWhatIsWrong(t *testing.T) {
	for value, want := range map[string]string{
		"":                             "it is empty",
		" Shop/Jobs":                   "starts or ends with whitespace",
		"destructive, broadening=Shop": "whitespace around its checks",
		"destructive= Shop":            "whitespace around its checks",
		"statefull=Shop/Jobs":          `the check "statefull"`,
		"never=Shop/Jobs":              `the check "never"`,
		"stateful=":                    "names no resource type",
		"/#Code":                       "names no resource type",
		"!Shop/Jobs":                   "can't be negated",
		"Shop/!(Jobs)":                 "can't be negated",
		"Shop/[z-a]":                   "not a valid glob pattern",
		"Shop/Jobs#":                   "not a property path",
		"Shop/Jobs#Code.":              "not a property path",
		"Shop/Jobs#!Code":              "not a property path",
	} {
		if _, err := Parse([]string{"Shop/**", value}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q gives the error %v, want %q", value, err, want)
		}
	}
}

// The results are those of picomatch 4 with the options of the CDK CLI.
func TestAGlobMatchesAsInPicomatch(t *testing.T) {
	for _, c := range []struct{ glob, matches, misses string }{
		{"a/*", "a/b a/.b", "a a/b/c"},
		{"a/**", "a a/b a/b/c", "ab b/a"},
		{"a/*/**", "a/b/b", "a/b"},
		{"**/b", "b a/b a/a/b", "ab b/a"},
		{"a/**/b", "a/b a/a/b", "a/ab"},
		{"a**", "a ab", "a/b"},
		{"a?", "ab", "a a/"},
		{"{a/b,b*}", "a/b b", "a"},
		{"*/{proxy+}", "a/{proxy+}", "a/proxy+"},
		{"{1..3}", "2", "0"},
		{"[0]", "0 [0]", "2"},
		{"[^a]", "b", "a"},
		{"[!a]", "a", "b"},
		{"+(a|b)", "a ab", "2"},
		{"a.b", "a.b", "axb"},
	} {
		g, err := compileGlob(c.glob)
		if err != nil {
			t.Fatal(err)
		}
		for name := range strings.FieldsSeq(c.matches + " " + c.misses) {
			if want := slices.Contains(strings.Fields(c.matches), name); g.matches(name) != want {
				t.Errorf("%s matches %s: %t, want %t", c.glob, name, !want, want)
			}
		}
	}
}

func TestWhichValuesConsentToTheLossOfAResource(t *testing.T) {
	table := Resource{Stack: "111122223333/Prod-Data", LogicalID: "ShopOrders1A", Type: "AWS::DynamoDB::Table", Path: "Prod/Data/Shop/Orders/Resource"}
	for value, want := range map[string]bool{
		"stateful=**":                      true,
		"stateful=Prod/Data/Shop/Orders":   true,
		"stateful=Prod-Data/ShopOrders1A":  true,
		"stateful=AWS::DynamoDB::*":        true,
		"destructive,stateful=Prod/**":     true,
		"**":                               false,
		"destructive=**":                   false,
		"stateful=Prod/Data":               false,
		"stateful=Prod-Data":               false,
		"stateful=Prod-Data/*":             false,
		"stateful=Prod/Data/Shop/Orders#*": false,
	} {
		if _, got := Valid([]string{value}).For(Stateful).Resource(table); got != want {
			t.Errorf("%s covers the table: %t, want %t", value, got, want)
		}
	}
}

func TestAPatternOfTypesMustMatchTheOldTypeToo(t *testing.T) {
	if _, ok := Valid([]string{"AWS::SNS::*"}).Resource(Resource{Type: "AWS::SNS::Topic", OldType: "AWS::SQS::Queue"}); ok {
		t.Error("a value for topics allows the removal of a queue")
	}
}

func TestTheSelectorOfAResourceSelectsItAndNoOther(t *testing.T) {
	var all []Resource
	for i, path := range []string{
		"", "Shop/Jobs/Resource", "Shop/Jobs/Policy/Resource", "Shop/*/Resource", "Shop/a#b", "Shop/Custom::Thing/Handler", "Shop/My Jobs", "…/Jobs",
	} {
		all = append(all, Resource{Stack: "Shop~Inner", LogicalID: "ID" + strings.Repeat("x", i), Type: "AWS::SQS::Queue", Path: path})
	}

	for _, res := range all {
		rules := Valid([]string{"stateful=" + res.Selector()})
		for _, other := range all {
			if _, got := rules.Resource(other); got != (other == res) {
				t.Errorf("the selector %s of %q selects %q: %t", res.Selector(), res.Path, other.Path, got)
			}
		}
	}
}

func TestOwnValuesReplaceInheritedOnesUnlessEitherIsStateful(t *testing.T) {
	inherited := []string{"Shop/A", "stateful=Shop/B"}
	for _, c := range []struct{ own, want []string }{
		{nil, inherited},
		{[]string{}, nil},
		{inherited, inherited},
		{[]string{"Shop/C"}, []string{"stateful=Shop/B", "Shop/C"}},
		{[]string{"stateful=Shop/C"}, []string{"Shop/A", "stateful=Shop/B", "stateful=Shop/C"}},
	} {
		if got := Merge(inherited, c.own); !slices.Equal(got, c.want) {
			t.Errorf("with %q, the values are %q, want %q", c.own, got, c.want)
		}
	}
}

func FuzzOnlyAValueThatNamesTheCheckIsStateful(f *testing.F) {
	for _, seed := range []string{"stateful=**", "A/{b,c}/**#D.*", "broadening=+(a|[b-c])\\", "A/{1..3}/[[:alpha:]]"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, value string) {
		checks, _, _ := strings.Cut(value, "=")
		_, consents := Valid([]string{value}).For(Stateful).Property(Resource{Stack: "A", LogicalID: "B", Type: "C::D", Path: "A/b"}, "D.e")
		if consents && !slices.Contains(strings.Split(checks, ","), Stateful) {
			t.Errorf("%q consents to a loss", value)
		}
	})
}
