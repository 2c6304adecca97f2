package state

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
)

// The digest must not change between releases, because stacks have stored digests that earlier releases computed. Those releases encoded
// the state, decoded it, and hashed a second encoding.
func TestTheDigestOfStateWithUnknownFieldsIsStable(t *testing.T) {
	for name, change := range map[string]func(*Record, *Resource){
		"a path":   func(*Record, *Resource) {},
		"no UTF-8": func(_ *Record, r *Resource) { r.Attributes["Text"] = "a\xffb" },
		"empty members": func(_ *Record, r *Resource) {
			*r = Resource{Extensions: r.Extensions, Dependencies: []string{}, Metadata: map[string]any{}}
		},
		"every member": func(_ *Record, r *Resource) {
			r.Metadata = map[string]any{"a": 1.5}
			r.UpdateReplacePolicy = "Retain"
			r.NameGeneration = 1
			r.NameGenerationHigh = 2
			r.UnsettledProperties = []string{"A"}
			r.NoEchoLeaves = [][]any{{"A", 0}}
			r.NoEchoAttributeNames = []string{"B"}
		},
		"unknown members": func(rec *Record, r *Resource) {
			r.Extra = map[string]json.RawMessage{"a": json.RawMessage(`{"z": 1.0, "y":"\u003c"}`), "metadata": json.RawMessage(`1`), "none": nil}
			rec.Extra = r.Extra
			rec.Orphans = []Orphan{{LogicalID: "Old", Resource: r}}
		},
		"a resolved reference": func(_ *Record, r *Resource) {
			r.SetResolved([]Resolved{{Path: []string{"Property0", "Ref"}, Text: "value 0", Value: "plain"}})
		},
	} {
		rec := wide(3)
		rec.Version = 0
		rec.Resources["Resource0001"].SetConstructPath("App/<Queue>")
		change(rec, rec.Resources["Resource0001"])
		var whole any
		if err := reread(rec, &whole); err != nil {
			t.Fatal(err)
		}
		body, _ := format.Marshal(whole)
		if got, err := Digest(rec); err != nil || got != fmt.Sprintf("%x", sha256.Sum256(body)) {
			t.Errorf("%s: %s, %v is not the digest of %s", name, got, err, body)
		}
	}
}
