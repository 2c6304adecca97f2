package jsonapi

import (
	"cmp"
	"embed"
	"encoding/json"
	"fmt"
	"strings"
	"sync"
)

// files holds the service models, which cut.py generates from botocore's data (Apache-2.0).
//
//go:embed models/*.json
var files embed.FS

// model describes a service: its endpoints and the inputs of its operations.
type model struct {
	// ID is the service's name in SDK configuration. Signing is its name in signatures.
	ID, Signing string
	// Target is the prefix of the X-Amz-Target header for a service that uses the awsJson1_1 protocol. It is empty for a restJson1 service.
	Target string
	// Endpoints is keyed by partition, such as "aws". FIPS and dual-stack endpoints have keys such as "aws fips" and "aws dualstack".
	Endpoints  map[string]string
	Operations map[string]operation
	// Shapes defines the API's structure, list and map types, by name. Scalar types have no entry, because a name such as "string" is
	// enough.
	Shapes map[string]shape
}

type operation struct{ Method, URI, Input string }

type shape struct {
	Type     string
	Members  map[string]member
	Required []string
	// Payload is the name of the field whose value is sent as the entire request body.
	Payload string
	// Item names the API model's type for the items of a list, or for the values of a map.
	Item string
}

type member struct{ Shape, Location, LocationName string }

// named looks up a field of an API structure, ignoring case. It returns the field's name as the API model spells it, or "" if there is no
// such field.
func (s shape) named(name string) string {
	for own := range s.Members {
		if strings.EqualFold(own, name) {
			return own
		}
	}
	return ""
}

// models returns a loader for each service, by name. A loader parses its service's API model on the first call.
var models = sync.OnceValue(func() map[string]func() *model {
	all := map[string]func() *model{}
	entries, _ := files.ReadDir("models") // reading embedded files can't fail
	for _, entry := range entries {
		all[strings.TrimSuffix(entry.Name(), ".json")] = sync.OnceValue(func() *model {
			raw, err := files.ReadFile("models/" + entry.Name())
			m := new(model)
			if err = cmp.Or(err, json.Unmarshal(raw, m)); err != nil {
				// The API models are embedded in the binary, so a model that can't be parsed is a bug.
				panic(fmt.Sprintf("the model %s: %v", entry.Name(), err))
			}
			return m
		})
	}
	return all
})

// modelOf returns the API model of an AWS service. For an unknown service it returns a model without operations.
func modelOf(service string) *model {
	if read := models()[service]; read != nil {
		return read()
	}
	return &model{ID: service}
}
