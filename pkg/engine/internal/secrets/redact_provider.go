package secrets

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// redactingProvider wraps a provider and redacts its responses and errors. It redacts by position, where the request had a secret, and by
// value, wherever the text of a secret appears.
type redactingProvider struct {
	provider.Provider
	redactor    *secret.Redactor
	expressions map[string]any
	named       map[string]string
	// hide names the top-level properties and attributes that may echo a secret which can't be found by its value.
	hide   map[string]bool
	before earlier
	// typeName is that of the resource.
	typeName string
	// physicalID is that of the resource which a response is about.
	physicalID string
}

// Create implements provider.Provider.
func (m redactingProvider) Create(ctx context.Context, req provider.Request) (provider.Progress, error) {
	progress, err := m.Provider.Create(ctx, req)
	m.physicalID = cmp.Or(progress.PhysicalID, req.PhysicalID)
	return m.progress(progress), m.failure(err)
}

// Update implements provider.Provider.
func (m redactingProvider) Update(ctx context.Context, req provider.Request) (provider.Progress, error) {
	progress, err := m.Provider.Update(ctx, req)
	m.physicalID = cmp.Or(progress.PhysicalID, req.PhysicalID)
	return m.progress(m.changeProgress(ctx, req, progress)), m.changeFailure(ctx, req, err)
}

// Delete implements provider.Provider.
func (m redactingProvider) Delete(ctx context.Context, req provider.Request) (provider.Progress, error) {
	progress, err := m.Provider.Delete(ctx, req)
	m.physicalID = cmp.Or(progress.PhysicalID, req.PhysicalID)
	return m.progress(m.changeProgress(ctx, req, progress)), m.changeFailure(ctx, req, err)
}

// Poll implements provider.Provider.
func (m redactingProvider) Poll(ctx context.Context, req provider.Request, h provider.Handle) (provider.Progress, error) {
	progress, err := m.Provider.Poll(ctx, req, h)
	m.physicalID = cmp.Or(progress.PhysicalID, req.PhysicalID)
	return m.progress(m.changeProgress(ctx, req, progress)), m.changeFailure(ctx, req, err)
}

// Read implements provider.Provider.
func (m redactingProvider) Read(ctx context.Context, req provider.Request) (provider.Snapshot, error) {
	snapshot, err := m.Provider.Read(ctx, req)
	m.physicalID = req.PhysicalID
	snapshot.Properties, snapshot.Attributes = m.read(snapshot.Properties), m.read(snapshot.Attributes)
	return snapshot, m.failure(err)
}

func (m redactingProvider) progress(p provider.Progress) provider.Progress {
	if !p.NoEcho { // the executor seals NoEcho attributes, and their readers need the real values
		returned := p.Attributes
		p.Attributes = m.read(returned)
		for _, name := range resourcetype.SecretsRead(m.typeName, m.expressions, returned) {
			p.Attributes[name] = returned[name]
		}
	}
	p.Effective = m.object(p.Effective)
	p.Observed = m.read(p.Observed)
	p.Skipped = m.message(p.Skipped)
	p.Warning = m.message(p.Warning)
	p.Waiting = m.message(p.Waiting)
	p.Outstanding.Leaves = m.message(p.Outstanding.Leaves)
	if p.Retrying != nil {
		p.Retrying, _ = errors.AsType[*provider.Error](m.failure(p.Retrying))
		if m.before.masked && !provider.FromHandler(p.Retrying) {
			p.Retrying.Message = withheld
		}
	}
	return p
}

// read redacts properties or attributes that the provider has read from AWS. In those that may echo a secret, only the values stay that the
// request has in clear text, so that they can still be checked for drift.
func (m redactingProvider) read(v map[string]any) map[string]any {
	out := m.object(v)
	for name := range m.hide {
		value, ok := out[name]
		if !ok {
			continue
		}

		sent := collections.Set(jsonvalue.Texts(m.expressions[name]))
		out[name] = secret.Leaves(value, func(leaf any) any {
			if text, isText := leaf.(string); isText && sent[text] {
				return leaf
			}
			return secret.Masked(leaf)
		})
	}
	return out
}

func (m redactingProvider) object(v map[string]any) map[string]any {
	if v == nil {
		return nil
	}
	return m.redactor.Except(PublicTexts(m.physicalID, m.expressions)).Object(m.position(m.expressions, v).(map[string]any))
}

// message redacts a text for people. A secret that equals a public text stays redacted there, because the words around it may say that it
// is the password.
func (m redactingProvider) message(text string) string {
	if text == "" {
		return ""
	}
	public := slices.DeleteFunc(PublicTexts(m.physicalID, m.expressions), func(p string) bool {
		return m.named[p] != "" || m.redactor.Text(p) == secret.Mask
	})
	return m.redactor.Except(public).Text(text)
}

// secretReference reports whether a string contains a dynamic reference to a secret. Such a string is stored in place of the secret.
func (m redactingProvider) secretReference(text string) bool {
	for _, reference := range m.named {
		if strings.Contains(text, reference) {
			return true
		}
	}
	return false
}

// position redacts the parts of v at which the request had a vault reference, "***" or a dynamic reference to a secret.
func (m redactingProvider) position(expression, v any) any {
	if _, _, ok := secret.ParseHandle(expression); ok {
		return secret.Masked(v)
	}
	if expression == secret.Mask {
		return secret.Masked(v) // a value from an earlier deploy, which this run does not have
	}
	if text, ok := expression.(string); ok && m.secretReference(text) {
		return text
	}
	switch x := expression.(type) {
	case map[string]any:
		object, ok := v.(map[string]any)
		if !ok {
			return v
		}
		out := make(map[string]any, len(object))
		for k, member := range object {
			out[k] = m.position(x[k], member)
		}
		return out
	case []any:
		list, ok := v.([]any)
		if !ok || len(list) != len(x) {
			return v
		}
		out := make([]any, len(list))
		for i := range list {
			out[i] = m.position(x[i], list[i])
		}
		return out
	}
	return v
}

// failure redacts the message of an error. It drops the wrapped error, which could otherwise be printed with the secret in it.
func (m redactingProvider) failure(err error) error {
	if err == nil {
		return nil
	}
	var perr *provider.Error
	if !errors.As(err, &perr) {
		perr = &provider.Error{Kind: provider.KindFailed, Message: err.Error()}
	}
	masked := *perr
	masked.Message = m.message(perr.Message)
	masked.Err = nil
	if masked.Message == "" && perr.Err != nil {
		masked.Message = m.message(perr.Err.Error())
	}
	masked.Advised = diag.AdvisedBy(err).In(masked.Message)
	return &masked
}
