package assembly

import (
	"errors"
	"io/fs"
	"path/filepath"
)

// movesFile lists the resources that the app has renamed or moved. A deploy reads it.
const movesFile = "slipway.moves.json"

// findMoves counts the file of moves among the assembly's documents, unless it is known to be absent.
func (r *reader) findMoves() {
	path := filepath.Join(r.root, movesFile)
	if !errors.Is(r.files.stat(path), fs.ErrNotExist) {
		r.asm.documents = append(r.asm.documents, path)
	}
}
