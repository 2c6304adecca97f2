package command

import (
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
)

func TestMappingsAreReadAsPeopleWriteThem(t *testing.T) {
	got := importMapping{}
	err := errors.Join(got.AddFile([]byte("\ufeff{\"A\": \" a \", // first\r\n\"B\": {\"Name\": \"b\"},}")), got.Add("Kid/C=tag:k=v=w"))
	want := importMapping{"A": {Name: "a"}, "B": {Identifier: map[string]string{"Name": "b"}}, "Kid/C": {Tags: map[string]string{"k": "v=w"}}}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %v and error %v, want %v", got, err, want)
	}
	moves, err := parseMoves([]byte(`{"environments": [{"account": "1", "region": "r", "resources": {"A.X": "B~Kid.Y"}}]}`))
	if err != nil || !slices.Equal(moves, []tasks.Move{{From: "A.X", To: "B~Kid.Y", Account: "1", Region: "r"}}) {
		t.Errorf("got %v and error %v, want one move from A.X to B~Kid.Y in account 1 and region r", moves, err)
	}
}

func TestBadMappingsAreRefused(t *testing.T) {
	resources := func(body []byte) error { return importMapping{}.AddFile(body) }
	moves := func(body []byte) error { _, err := parseMoves(body); return err }
	for _, c := range []struct {
		read       func([]byte) error
		body, want string
	}{
		{resources, `[]`, "must be a JSON object"},
		{resources, `{"A": "a"`, "line 1"},
		{resources, `{"A": 1}`, "A must be a string"},
		{resources, `{"A": null}`, `"A" needs`},
		{resources, `{"A": "a", "A": "b"}`, "A is named twice"},
		{resources, `{"A": "tag:team"}`, "not KEY=VALUE"},
		{resources, `{"A": "tag:aws:x=y"}`, "AWS-reserved"},
		{moves, `null`, "must be a JSON object"},
		{moves, `{"A.X": 1}`, "A.X must be a string"},
		{moves, `{"X": "Y"}`, "not STACK.ID"},
		{moves, `{"environments": [{"resource": {}}]}`, `"resource"`},
	} {
		if err := c.read([]byte(c.body)); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", c.body, err, c.want)
		}
	}
}
