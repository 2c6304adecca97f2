package synth

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/atomicfile"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/lib/limits"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
)

// dropMoves removes the copy of a file of moves that the app no longer has. It runs before the app, which may write one itself.
func (s *session) dropMoves() error {
	if fingerprint(s.path(moves.FileName)) != nil {
		return nil
	}
	if err := os.Remove(filepath.Join(s.outDir, moves.FileName)); err != nil && !isMissing(err) {
		return fmt.Errorf("removing the moves of an earlier synthesis: %w", err)
	}
	return nil
}

// copyMoves copies the app's file of moves into its assembly, if it has one.
func (s *session) copyMoves() error {
	body, err := input.File(s.path(moves.FileName), limits.Settings)
	switch {
	case isMissing(err), s.outDir == s.workDir:
		return nil
	case err != nil:
		return moves.Unreadable(err)
	}
	if _, err := moves.Parse(body); err != nil {
		return err
	}
	if err := atomicfile.Replace(filepath.Join(s.outDir, moves.FileName), body); err != nil {
		return fmt.Errorf("copying %s into the cloud assembly: %w", moves.FileName, err)
	}
	return nil
}

// noticeMissingMoves says so if an existing assembly lacks the app's file of moves or some of its entries, as one that `cdk synth` has
// written does.
func (s *session) noticeMissingMoves(dir string) {
	own := s.path(moves.FileName)
	copied := filepath.Join(dir, moves.FileName)
	switch {
	case s.opts.Notice == nil || fingerprint(own) == nil:
	case fingerprint(copied) == nil:
		s.opts.Notice("The cloud assembly lacks " + moves.FileName + ", so a deploy of it moves nothing. After `cdk synth`, copy the file into " + s.app + ".")
	default:
		inAssembly := readableEntries(copied)
		if slices.ContainsFunc(readableEntries(own), func(e moves.Entry) bool { return !slices.Contains(inAssembly, e) }) {
			s.opts.Notice("The cloud assembly has an older " + moves.FileName + ", so a deploy of it lacks the newer moves. Copy the file into " + s.app + ".")
		}
	}
}

// readableEntries returns the entries of a file of moves, or nil if it can't be read. A deploy reports that error.
func readableEntries(path string) []moves.Entry {
	body, err := input.File(path, limits.Settings)
	if err != nil {
		return nil
	}

	entries, _ := moves.Parse(body)
	return entries
}
