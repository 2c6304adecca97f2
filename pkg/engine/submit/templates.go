package submit

import (
	"context"
	"fmt"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
)

// concurrentTemplates is how many templates are looked for and stored at once.
const concurrentTemplates = 128

// templateWriter stores the templates of one request in the background, except those that the bucket already has. It is not safe for
// concurrent use.
type templateWriter struct {
	engine *run.Engine
	// root is the run whose vault gets the secrets of the templates.
	root    string
	started map[string]bool
	storing errgroup.Group
}

func newTemplateWriter(engine *run.Engine, root string) *templateWriter {
	w := &templateWriter{engine: engine, root: root, started: map[string]bool{}}
	w.storing.SetLimit(concurrentTemplates)
	return w
}

// keep moves the defaults of a template's NoEcho parameters into the vault of the root run, and starts to store the template. It returns
// the template's key and the defaults' vault entry IDs. The template is stored only when wait has returned nil.
func (w *templateWriter) keep(ctx context.Context, source []byte, what string) (key string, defaults map[string]string, err error) {
	body, defaults, err := secrets.SealDefaults(ctx, w.engine.Vault, w.root, source)
	if err != nil {
		return "", nil, fmt.Errorf("the %s: %w", what, err)
	}
	key = runstore.KeyOfTemplate(body)
	if !w.started[key] {
		w.started[key] = true
		w.storing.Go(func() error {
			_, err := w.engine.KeepTemplate(ctx, body, what)
			return err
		})
	}
	return key, defaults, nil
}

func (w *templateWriter) wait() error { return w.storing.Wait() }
