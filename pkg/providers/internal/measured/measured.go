// Package measured stores the measurements of runs against emulators, in one JSON file per case.
package measured

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// Read returns the recorded results of a case, or the zero value if it has not run.
func Read[T any](dir, name string) (of T, err error) {
	raw, err := os.ReadFile(filepath.Join(dir, name+".json"))
	if errors.Is(err, fs.ErrNotExist) {
		return of, nil
	}
	if err == nil {
		err = json.Unmarshal(raw, &of)
	}
	if err != nil {
		return of, fmt.Errorf("what has been measured of %s: %w", name, err)
	}
	return of, nil
}

// Write records the results of a case.
func Write(dir, name string, v any) error {
	raw, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, name+".json"), append(raw, '\n'), 0o644)
}
