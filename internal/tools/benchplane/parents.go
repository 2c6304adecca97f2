package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/examples/gen"
	"github.com/slipway-cdk/slipway/internal/testsupport/slow"
)

// apiSession returns the deploy and the destroy of a REST API, in an account that accepts one write at a time for each parent.
func apiSession(dir string) ([]scenario, error) {
	apis, err := gen.APIs(dir, "", nil)
	if err != nil {
		return nil, err
	}
	rest := apis[0]
	return []scenario{
		{name: rest.Name, dir: rest.Dir, operations: rest.Live, pushesBack: true},
		{name: rest.Name + " destroy", dir: rest.Dir, operations: rest.Live, pushesBack: true, destroys: true},
	}, nil
}

// oneWriteAtATime applies the slow account's rule for parents to the sandbox's API, which stands in for those of API Gateway and Lambda.
func oneWriteAtATime(parents *slow.Parents, sandbox http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var in struct {
			Type              string
			Properties, Known struct{ RestAPIID, FunctionName string }
		}
		_ = json.Unmarshal(slow.Read(r).Body, &in) // the sandbox rejects an invalid request
		parent := cmp.Or(in.Properties.RestAPIID, in.Known.RestAPIID)
		if in.Type == "AWS::Lambda::Permission" {
			parent = cmp.Or(in.Properties.FunctionName, in.Known.FunctionName)
		}
		_, operation, _ := strings.Cut(r.Header.Get("X-Slipway-Target"), ".")
		if !slices.Contains([]string{"Create", "Update", "Delete"}, operation) {
			parent = ""
		}
		if !parents.Write(parent, func() { sandbox.ServeHTTP(w, r) }) {
			w.WriteHeader(http.StatusBadRequest)
			fmt.Fprint(w, `{"__type":"ConcurrentOperationException","message":"another write of the parent is in progress"}`)
		}
	})
}
