// Package glue provisions the jobs of AWS Glue, and the databases and tables of its Data Catalog, through its own API.
package glue

import (
	"cmp"
	"context"
	"maps"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/aws/jsonapi"
	"github.com/slipway-cdk/slipway/pkg/providers/internal/mapped"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

type (
	call = mapped.Call
	doc  = mapped.Doc
)

// Service returns the service's resource types.
func Service() sdk.Set {
	return mapped.Service("glue", []mapped.Refusal{
		{Code: "EntityNotFoundException", Is: provider.KindNotFound},
		{Code: "IdempotentParameterMismatchException", Of: "CreateJob", Is: provider.KindAlreadyExists},
		{Code: "InvalidInputException", Is: provider.KindInvalid},
		{Code: "OperationTimeoutException", Is: provider.KindUnavailable},
	}, database(), table(), job())
}

func database() mapped.Kind {
	r := &mapped.Resource{
		Type: "AWS::Glue::Database", Name: "DatabaseName", Fixed: "CatalogId DatabaseName",
		Create: "CreateDatabase", Get: "GetDatabase", At: "Database", Delete: "DeleteDatabase",
		ID: "{DatabaseInput/Name,DatabaseName}", Key: mapped.Templates{"CatalogId": "{CatalogId}", "Name": "{id}"},
		Sending: func(_ context.Context, c *call, in doc) error {
			return nameInside(in, "DatabaseInput", "DatabaseName", c.PhysicalID)
		},
		Reading: func(_ context.Context, c *call, d doc) error {
			respell(d, sdk.Filled(c.Known("DatabaseInput"), doc{"Name": c.PhysicalID}))
			d["DatabaseInput"] = maps.Clone(d)
			d["DatabaseName"] = d["Name"]
			return nil
		},
	}
	return r.Kind(r.Update("UpdateDatabase", "DatabaseInput", nil))
}

func table() mapped.Kind {
	r := &mapped.Resource{
		Type: "AWS::Glue::Table", Name: "Name", Fixed: "CatalogId DatabaseName Name",
		Create: "CreateTable", Get: "GetTable", At: "Table", Delete: "DeleteTable",
		ID: "{DatabaseName}|{TableInput/Name,Name}", Key: mapped.Templates{"CatalogId": "{CatalogId}", "DatabaseName": "{0}"},
		KeyOf:      func(id string) doc { return doc{"Name": tableName(id)} },
		Attributes: mapped.Templates{"Id": "{.Name}"},
		Unhandled:  mapped.Unhandled("OpenTableFormatInput", "an Iceberg table has its metadata in S3"),
		Sending: func(_ context.Context, c *call, in doc) error {
			return nameInside(in, "TableInput", "Name", tableName(c.PhysicalID))
		},
		Reading: func(_ context.Context, c *call, t doc) error {
			respell(t, sdk.Filled(c.Known("TableInput"), doc{"Name": tableName(c.PhysicalID), "DatabaseName": c.Known("DatabaseName")}))
			t["TableInput"] = maps.Clone(t)
			return nil
		},
	}
	// UpdateTable accepts the top-level parameter Name only for Iceberg tables. Clear KeyOf, so that updates don't send it.
	updating := *r
	updating.KeyOf = nil
	return r.Kind(updating.Update("UpdateTable", "TableInput", nil))
}

func tableName(id string) string {
	_, name, _ := strings.Cut(id, "|")
	return name
}

// nameInside moves the resource's name into the nested input object, such as TableInput, where the API expects it. It rejects an update
// that changes the name, because the request would overwrite any existing resource that has the new name.
func nameInside(in doc, definition, property, current string) error {
	inner := mapped.Object(in, definition)
	mapped.Default(inner, "Name", cmp.Or(current, mapped.Text(in, property)))
	if current != "" && !strings.EqualFold(current, mapped.Text(inner, "Name")) {
		return &provider.Error{Kind: provider.KindImmutable, Code: "NotUpdatable", Message: definition + ".Name can't be changed in place"}
	}
	in[definition] = inner
	delete(in, property)
	return nil
}

// respell restores the template's capitalization of the names in a response. The Data Catalog converts names to lowercase. After a lost
// create response, the provider recognizes its resource by comparing properties, and the lowercase names would not match.
// https://docs.aws.amazon.com/glue/latest/webapi/API_TableInput.html
func respell(live, given any) {
	switch live := live.(type) {
	case []any:
		for i, item := range live {
			respell(item, jsonapi.At(given, strconv.Itoa(i)))
		}
	case doc:
		for name, v := range mapped.Object(given, "") {
			if text, ok := v.(string); ok && (name == "Name" || name == "DatabaseName") && live[name] == strings.ToLower(text) {
				live[name] = text
			}
			respell(live[name], v)
		}
	}
}
