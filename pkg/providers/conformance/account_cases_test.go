//go:build emulators

package conformance

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
)

// MiniStack and moto accept made-up IDs and any combination of properties, so a case can send each property there. An account needs real
// resources and valid combinations. testdata/account/amendments.json says how each case differs on an account.
type amendments struct {
	// Resources has those that a case may need in addition, by their IDs.
	Resources map[string]Need
	Cases     map[string]amendment
}

type amendment struct {
	// LeftOut says why the case can't run on an account, or is empty.
	LeftOut string
	// More has the IDs of further needs. They are created before the need with the ID in Before, or else last.
	More   []string
	Before string
	// Needs has further properties for the case's own needs.
	Needs map[string]map[string]any
	// Properties, Change and Removed replace single values of the case. In Properties, null takes one away.
	Properties, Change, Removed map[string]any
	// Together, Irreversible and Unread extend the lists of the case.
	Together, Irreversible, Unread []string
	// Without names the properties that are neither changed nor removed, and Staying those that are only not removed. They need something
	// that no case can create, exclude another property, or may change only a few times.
	Without, Staying []string
}

// inAMonth stands for a date in a case.
const inAMonth = `"IN_A_MONTH"`

// images has, for each made-up image of a case, the name of the public parameter with a real one.
var images = map[string]string{"ami-12c6146b": "al2023-ami-kernel-default-x86_64", "ami-1812c061": "amzn2-ami-hvm-x86_64-gp2"}

// amendedCases returns the cases as they run on an account, and by name why some can't.
func amendedCases(t *testing.T) (cases []Case, leftOut map[string]string) {
	t.Helper()
	cases, err := Cases()
	if err != nil {
		t.Fatal(err)
	}
	file, err := os.Open("testdata/account/amendments.json")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()

	var all amendments
	d := json.NewDecoder(file)
	d.UseNumber()
	d.DisallowUnknownFields()
	if err := d.Decode(&all); err != nil {
		t.Fatal(err)
	}

	leftOut = map[string]string{}
	for i, c := range cases {
		leftOut[c.Name] = all.Cases[c.Name].LeftOut
		cases[i] = all.Cases[c.Name].applyTo(c, all.Resources)
		delete(all.Cases, c.Name)
	}
	if len(all.Cases) > 0 {
		t.Fatalf("there are no cases %v", slices.Sorted(maps.Keys(all.Cases)))
	}
	return cases, leftOut
}

func (a amendment) applyTo(c Case, resources map[string]Need) Case {
	for i, n := range c.Needs {
		c.Needs[i].Properties = collections.Merge(n.Properties, a.Needs[n.ID])
	}
	at := slices.IndexFunc(c.Needs, func(n Need) bool { return n.ID == a.Before })
	if at < 0 {
		at = len(c.Needs)
	}
	c.Needs = slices.Insert(c.Needs, at, collections.Map(a.More, func(id string) Need {
		return Need{ID: id, Type: resources[id].Type, Properties: resources[id].Properties}
	})...)

	c.Properties = collections.Merge(c.Properties, a.Properties)
	maps.DeleteFunc(c.Properties, func(_ string, value any) bool { return value == nil })
	c.Change = collections.Omit(collections.Merge(c.Change, a.Change), a.Without...)
	c.Removed = collections.Omit(collections.Merge(c.Removed, a.Removed), slices.Concat(a.Without, a.Staying)...)

	c.Together = append(c.Together, a.Together...)
	c.Unread = append(c.Unread, a.Unread...)
	c.Irreversible = slices.DeleteFunc(append(c.Irreversible, a.Irreversible...), func(name string) bool { return c.Change[name] == nil })
	return c
}

// withRealValues returns a case with real images, and with a date that has not aged.
func withRealValues(ctx context.Context, cfg aws.Config, c Case) (Case, error) {
	encoded, err := format.Marshal(c)
	if err != nil {
		return c, err
	}
	text := strings.ReplaceAll(string(encoded), inAMonth, strconv.FormatInt(time.Now().AddDate(0, 1, 0).Truncate(time.Hour).Unix(), 10))

	for madeUp, name := range images {
		if !strings.Contains(text, madeUp) {
			continue
		}
		image, err := ssm.NewFromConfig(cfg).GetParameter(ctx, &ssm.GetParameterInput{Name: new("/aws/service/ami-amazon-linux-latest/" + name)})
		if err != nil {
			return c, fmt.Errorf("looking up an image: %w", err)
		}
		text = strings.ReplaceAll(text, madeUp, *image.Parameter.Value)
	}

	filled := Case{Name: c.Name}
	if err := format.Unmarshal([]byte(text), &filled); err != nil {
		return c, err
	}
	return filled, nil
}

func TestEachAmendmentFitsItsCase(t *testing.T) {
	cases, _ := amendedCases(t)
	for _, c := range cases {
		for _, n := range c.Needs {
			if n.Type == "" {
				t.Errorf("%s needs %s, which is not among the resources", c.Name, n.ID)
			}
		}
	}
}
