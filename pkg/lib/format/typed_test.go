package format_test

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
)

// typed has no untyped field.
type typed struct {
	part
	Name  string            `json:"name"`
	Time  time.Time         `json:"time"`
	Spent time.Duration     `json:"spent"`
	Raw   json.RawMessage   `json:"raw"`
	Bytes []byte            `json:"bytes"`
	Names map[string]string `json:"names"`
	Below []*typed          `json:"below"`
}

func FuzzATypedDocumentIsDecodedAsByEncodingJSON(f *testing.F) {
	for _, fields := range []string{
		`"name":"a","size":3,"time":"2026-05-04T00:00:00Z","spent":5,"raw":{"a": 1.0},"bytes":"YQ==","below":[{"name":"b"},null]`,
		`"NAME":"a","name":"b","unknown":[1,{}]`, `"name":"\ud800` + "\xff" + `"`, `"names":{"a":"1"},"names":{"b":"2"}`,
		`"name":null,"raw":null,"below":[]`, `"size":1.5`, `"size":"1"`, `"time":"soon"`, `"name":"a",`, `"name":"a"}{`,
	} {
		f.Add(fields)
	}

	f.Fuzz(func(t *testing.T, fields string) {
		body := []byte(`{"v":1,` + fields + `}`)
		var got, want typed
		err := marked.Decode("a.json", body, &got)

		if wantErr := json.Unmarshal(body, &want); (err == nil) != (wantErr == nil) {
			t.Fatalf("%s gives the error %v, want %v", body, err, wantErr)
		}
		if err == nil && !reflect.DeepEqual(got, want) {
			t.Errorf("%s becomes %+v, want %+v", body, got, want)
		}
	})
}

func TestANumberInAnUntypedFieldKeepsItsNotationAtAnyDepth(t *testing.T) {
	type inner struct {
		Values map[string][]any `json:"values"`
	}
	var got struct {
		List []*struct{ inner } `json:"list"`
	}
	if err := marked.Decode("a.json", []byte(`{"v":1,"list":[{"values":{"a":[1.0]}}]}`), &got); err != nil {
		t.Fatal(err)
	}

	if number := got.List[0].Values["a"][0]; number != json.Number("1.0") {
		t.Errorf("1.0 becomes %#v", number)
	}
}

func TestATypedDocumentIsNotCopied(t *testing.T) {
	allocations := func(size int) float64 {
		body := []byte(`{"v":1,"unknown":"` + strings.Repeat("a", size) + `"}`)
		return testing.AllocsPerRun(200, func() {
			if err := (format.Document{Member: "v", Newest: 1}).Decode("a.json", body, &typed{}); err != nil {
				t.Fatal(err)
			}
		})
	}

	// A buffer that doubles would be allocated ten more times. The race detector empties pools at random.
	if small, large := allocations(1), allocations(100_000); large > small+3 {
		t.Errorf("a large document takes %.0f allocations, and a small one %.0f", large, small)
	}
}
