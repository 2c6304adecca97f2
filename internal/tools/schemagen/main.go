// Command schemagen generates two embedded files: the index of resource types in pkg/resource/schema, and the permissions of the registry's
// handlers in pkg/resource/schema/permissions. It reads two published archives, which fetch.sh downloads: @aws-cdk/aws-service-spec from npm and
// cfn-lint from PyPI. The tables returns.tsv and changes.tsv add facts about return values from AWS's documentation. The table
// stateful.tsv says which types are stateful.
//
//	go run ./internal/tools/schemagen -from DIR -out pkg/resource/schema/types.bin -permissions pkg/resource/schema/permissions/handlers.bin
package main

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"

	"github.com/slipway-cdk/slipway/pkg/resource/schema/archive"
	"github.com/slipway-cdk/slipway/pkg/resource/typesource"
)

func main() {
	from := flag.String("from", ".", "directory with aws-cdk-aws-service-spec-*.tgz and cfn_lint-*.whl")
	out := flag.String("out", "types.bin", "file to write")
	handlers := flag.String("permissions", "handlers.bin", "file to write the permissions of handlers to")
	region := flag.String("region", "us-east-1", "region whose registry schemas are used")
	flag.Parse()
	if err := run(*from, *region, statefulFile, *out, *handlers); err != nil {
		fmt.Fprintln(os.Stderr, "schemagen:", err)
		os.Exit(1)
	}
}

func run(from, region, decisions, out, handlers string) error {
	specFile, err := only(from, "aws-cdk-aws-service-spec-*.tgz")
	if err != nil {
		return err
	}
	lintFile, err := only(from, "cfn_lint-*.whl")
	if err != nil {
		return err
	}
	sources, err := typesource.Read(specFile, lintFile, region)
	if err != nil {
		return err
	}
	returns, err := readReturns(returnsFile)
	if err != nil {
		return err
	}
	changes, err := readChanges(changesFile)
	if err != nil {
		return err
	}
	stateful, err := readStateful(decisions)
	if err != nil {
		return err
	}
	previous, err := previousTypes(out)
	if err != nil {
		return fmt.Errorf("reading the previous index: %w", err)
	}
	var undecided []error
	docs := map[string][]byte{}
	var raw int
	for _, name := range sources.Names() {
		t := sources.Type(name)
		if r, read := returns[name]; read {
			r.apply(t)
		}
		undecided = append(undecided, stateful.apply(t))
		t.ChangedBy = changedBy(changes, t)
		if was, known := previous(name); known {
			t.Added = addedProperties(was, t)
		}
		doc, err := json.Marshal(t)
		if err != nil {
			return fmt.Errorf("encoding %s: %w", name, err)
		}
		docs[name] = doc
		raw += len(doc)
	}
	if err := errors.Join(undecided...); err != nil {
		return err
	}
	metadata, err := json.Marshal(sources.Versions)
	if err != nil {
		return fmt.Errorf("encoding the source versions: %w", err)
	}
	packed, err := archive.Pack(string(metadata), docs)
	if err != nil {
		return err
	}
	fmt.Printf("%s\n%d types, %d KiB of JSON, %d KiB packed\n%s", metadata, len(docs), raw>>10, len(packed)>>10, sources.Differences())
	permissions, err := archive.Pack(string(metadata), sources.Permissions())
	if err != nil {
		return err
	}
	return errors.Join(os.WriteFile(out, packed, 0o644), os.WriteFile(handlers, permissions, 0o644))
}

func only(dir, pattern string) (string, error) {
	found, err := filepath.Glob(filepath.Join(dir, pattern))
	if err != nil {
		return "", fmt.Errorf("looking for %s: %w", pattern, err)
	}
	if len(found) != 1 {
		return "", fmt.Errorf("want one %s in %s, found %d: run fetch.sh first", pattern, dir, len(found))
	}
	return found[0], nil
}
