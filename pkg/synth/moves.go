package synth

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/slipway-cdk/slipway/internal/model/moves"
	"github.com/slipway-cdk/slipway/internal/util/atomicfile"
	"github.com/slipway-cdk/slipway/pkg/input"
	"github.com/slipway-cdk/slipway/pkg/limits"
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

// noticeMissingMoves says so if an existing assembly lacks the app's file of moves, as one that `cdk synth` has written does.
func (s *session) noticeMissingMoves(dir string) {
	if s.opts.Notice != nil && fingerprint(s.path(moves.FileName)) != nil && fingerprint(filepath.Join(dir, moves.FileName)) == nil {
		s.opts.Notice("The cloud assembly lacks " + moves.FileName + ", so a deploy of it moves nothing. After `cdk synth`, copy the file into " + s.app + ".")
	}
}
