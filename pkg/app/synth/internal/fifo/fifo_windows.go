package fifo

import (
	"errors"
	"os"
)

// Open fails, because synthesis has no shortcuts on Windows.
func Open(string, int) (*os.File, error) { return nil, errors.ErrUnsupported }
