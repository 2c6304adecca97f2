package standby

import (
	"errors"
	"os"
)

// openPipe fails, because no process is started early on Windows.
func openPipe(string) (*os.File, error) { return nil, errors.ErrUnsupported }
