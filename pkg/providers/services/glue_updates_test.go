package services

import "testing"

func TestAnUpdateOfATableKeepsWhatOthersHaveWritten(t *testing.T) {
	const (
		iceberg = `"metadata_location":"s3://lake/metadata/1.json"`
		columns = `"Columns":[{"Name":"id","Type":"string"}]`
	)
	declared := func(fields string) string {
		return `{"DatabaseName":"d","TableInput":{"Name":"t","StorageDescriptor":{"Location":"s3://lake/"},` + fields + `}}`
	}
	tableHas := func(description, parameters string) exchange {
		return exchange{"GetTable", "", `{"Table":{"Name":"t","Description":"` + description + `","Parameters":{` + parameters + `},` +
			`"StorageDescriptor":{"Location":"s3://lake/",` + columns + `}}}`}
	}
	req := updating("AWS::Glue::Table", "d|t", declared(`"Description":"first","Parameters":{"dropped":"1"}`), declared(`"Description":"second"`))

	runScript(t, req, "", tableHas("first", iceberg+`,"dropped":"1"`),
		exchange{"UpdateTable", iceberg + " " + columns + ` "Description":"second" !dropped`, "{}"}, tableHas("second", iceberg))
}
