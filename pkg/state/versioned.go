package state

import (
	"encoding/json"
	"errors"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/diag"
)

// ownVersion is the format version of four files: the sidecar, the rollback journal, the exports index and the deployments index.
// state.json has its own version numbers.
const ownVersion = 1

// versioned decodes a file that has a version field. versionName is the name of that field. The version must be present, and must not
// exceed ownVersion.
func versioned(data []byte, into json.Unmarshaler, file, stack, versionName string) error {
	head, err := asObject(data)
	if err != nil {
		return damagedFile(file, stack, err)
	}
	raw, ok := head[versionName]
	if !ok {
		return damagedFile(file, stack, fmt.Errorf("it has no %s", versionName))
	}
	if n := integer(raw); n < 1 || n > ownVersion {
		return &VersionError{File: file, Stack: stack, Version: clip(string(raw)), Known: ownVersion}
	}
	// It is safe to call UnmarshalJSON directly, because asObject has checked that data is a single JSON value.
	if err := into.UnmarshalJSON(data); err != nil {
		if _, ok := errors.AsType[*DamagedError](err); ok {
			return err
		}
		return damagedFile(file, stack, err)
	}
	return nil
}

func damagedFile(file, stack string, err error) error {
	return &DamagedError{Diagnostics: diag.Diagnostics{{
		Severity: diag.Error, Stack: stack, Summary: "the " + file + " is damaged", Detail: err.Error(),
		Next: "Restore its last good version from the bucket's version history, then run the command again.",
	}}}
}
