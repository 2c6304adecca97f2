package state

import (
	"encoding/json"
	"testing"
)

func TestMarkNoEchoStoresThePositionsOfMaskedValues(t *testing.T) {
	leaves := [][]any{{"Password"}, {"Users", json.Number("1"), "Key"}}
	names := []string{"Id", "Token"}
	for _, c := range []struct {
		name   string
		leaves [][]any
		names  []string
	}{
		{"properties", leaves, nil},
		{"attributes", nil, names},
		{"both", leaves, names},
		{"neither", nil, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := rec("App", "1")
			res := r.Resources["R"]
			res.Properties = map[string]any{"Name": "a***", "Password": "***", "Users": []any{"root", map[string]any{"Key": "***"}}}
			res.Attributes = map[string]any{"Token": "***", "Id": "***"}
			res.NoEchoLeaves = [][]any{{"Stale"}}
			res.NoEchoAttributeNames = []string{"Stale"}
			res.MarkNoEcho(c.leaves != nil, c.names != nil)
			got := reloaded(t, r).Resources["R"]
			wantEqual(t, "the leaves", c.leaves, got.NoEchoLeaves)
			wantEqual(t, "the attributes", c.names, got.NoEchoAttributeNames)
		})
	}
}
