package jsonapi

import (
	"cmp"
	"embed"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
)

// files are written by cut.py from botocore's data (Apache-2.0).
//
//go:embed models/*.json
var files embed.FS

// model is what is known of a service: where it is, and what its operations take.
type model struct {
	// ID is the service's name in the SDKs' configuration, Signing that in signatures.
	ID, Signing string
	// Target begins the header that names the operation in awsJson1_1. A service without one speaks restJson1.
	Target string
	// Endpoints are by partition, with " fips" and " dualstack" after it.
	Endpoints  map[string]string
	Operations map[string]operation
	// Shapes are the structures, lists and maps. A scalar is called by its type.
	Shapes map[string]shape
}

type operation struct{ Method, URI, Input string }

type shape struct {
	Type     string
	Members  map[string]member
	Required []string
	// Payload is the member that is the whole body.
	Payload string
	// Item is the shape of what a list or a map holds.
	Item string
}

type member struct{ Shape, Location, LocationName string }

// named is the member's own spelling of a name, "" when there is no such member.
func (s shape) named(name string) string {
	for own := range s.Members {
		if strings.EqualFold(own, name) {
			return own
		}
	}
	return ""
}

// models reads each model when its service is first called.
var models = sync.OnceValue(func() map[string]func() *model {
	all := map[string]func() *model{}
	entries, _ := files.ReadDir("models") // embedded
	for _, entry := range entries {
		all[strings.TrimSuffix(entry.Name(), ".json")] = sync.OnceValue(func() *model {
			raw, err := files.ReadFile("models/" + entry.Name())
			m := new(model)
			if err = cmp.Or(err, json.Unmarshal(raw, m)); err != nil {
				panic(fmt.Sprintf("the model %s: %v", entry.Name(), err)) // it is part of the program
			}
			return m
		})
	}
	return all
})

// modelOf returns the model of a service; an unknown one has no operations.
func modelOf(service string) *model {
	if read := models()[service]; read != nil {
		return read()
	}
	return &model{ID: service}
}

// Operations are those of a service that can be called, sorted.
func Operations(service string) []string {
	return slices.Sorted(maps.Keys(modelOf(service).Operations))
}
