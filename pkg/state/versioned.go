package state

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
)

// ownVersion is the format version of four files: the sidecar, the rollback journal, the exports index and the deployments index.
// state.json has its own version numbers.
const ownVersion = 1

// versioned decodes a file that has a version field. versionName is the name of that field, and version points to it in the destination.
// The version must be present, and must not exceed ownVersion.
func versioned(data []byte, into json.Unmarshaler, version *int, file, stack, versionName string) error {
	malformed := into.UnmarshalJSON(data)
	if malformed == nil && *version >= 1 && *version <= ownVersion {
		return nil
	}
	// The version is checked first, because a newer file may have fields of other types.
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
	if _, explained := errors.AsType[*DamagedError](malformed); explained || malformed == nil {
		return malformed
	}
	return damagedFile(file, stack, errors.New(format.Explain(data, malformed)))
}

func damagedFile(file, stack string, err error) error {
	return &DamagedError{Diagnostics: diag.Diagnostics{{
		Severity: diag.Error, Code: "state_damaged", Stack: stack, Summary: "the " + file + " is damaged", Detail: err.Error(),
		Next: "Restore its last good version from the bucket's version history, then run the command again.",
	}}}
}

// atKey makes the error about a damaged file name its object. orElse says what to do if the object has no good version.
func atKey(err error, key, orElse string) error {
	damaged, ok := errors.AsType[*DamagedError](err)
	if !ok {
		return err
	}

	found := slices.Clone(damaged.Diagnostics)
	for i := range found {
		found[i].Next = "Restore the last good version of the object " + Printable(key) + " in the state bucket, and run the command again. " + orElse
	}
	return &DamagedError{Diagnostics: found}
}
