package secret

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"

	"github.com/aws/aws-sdk-go-v2/aws/arn"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/madeup"
	"github.com/slipway-cdk/slipway/pkg/template/budget"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// The errors that a Source returns. They never contain the value of a parameter or secret.
var (
	// ErrNotFound means that there is no such parameter, secret or version.
	ErrNotFound = errors.New("it does not exist")
	// ErrDenied means that the stack's role may not read the value.
	ErrDenied = errors.New("access is denied")
	// ErrUnavailable means that the service did not respond or throttled the request. A retry may succeed.
	ErrUnavailable = errors.New("the service did not respond")
	// ErrUnsuitable means that the value exists, but the dynamic reference can't use it. For example, the secret is binary or lacks the
	// requested JSON key.
	ErrUnsuitable = errors.New("it does not have what the reference names")
)

// Where is the stack's account and region, in which its references are resolved.
type Where struct{ Account, Region string }

// Parameter is the value of an SSM parameter.
type Parameter struct {
	Value string
	// Secure is true if the parameter is a SecureString, so its value is a secret.
	Secure bool
}

// Source reads the values of dynamic references, using the stack's role. If the cause of an error is known, the error wraps ErrNotFound,
// ErrDenied or ErrUnavailable.
type Source interface {
	// Parameter reads an SSM parameter, decrypted; version "" is the latest.
	Parameter(ctx context.Context, in Where, name, version string) (Parameter, error)
	// SecretString reads the text of a secret. Without a stage or a version, it reads AWSCURRENT.
	SecretString(ctx context.Context, in Where, id, stage, version string) (string, error)
}

// ReferenceError is a dynamic reference that could not be resolved.
type ReferenceError struct {
	// Reference is the text of the dynamic reference. It contains no secret.
	Reference string
	Err       error
}

// Error implements error.
func (e *ReferenceError) Error() string {
	return fmt.Sprintf("the dynamic reference %s can't be resolved: %v", e.Reference, e.Err)
}

// Unwrap returns the cause.
func (e *ReferenceError) Unwrap() error { return e.Err }

// Resolver resolves dynamic references (https://docs.aws.amazon.com/AWSCloudFormation/latest/UserGuide/dynamic-references.html). It
// reads each parameter and secret once, and is safe for concurrent use.
type Resolver struct {
	Source Source
	// Known has values that are not read again, by the text of their references. If it is not nil, Resolve adds those that it reads. The
	// Resolver then serves only one account and region.
	Known map[string]Parameter

	mu    sync.Mutex
	cache map[string]*cached
}

type cached struct {
	once  sync.Once
	value Parameter
	err   error
}

// Resolved is a value whose dynamic references were replaced.
type Resolved struct {
	Value any
	// Secrets maps each resolved secret to the dynamic reference that produced it, such as "{{resolve:secretsmanager:db}}". A value is
	// secret if it comes from Secrets Manager, ssm-secure or a SecureString parameter (docs/maintainers/state-format.md#secrets).
	Secrets map[string]string
}

// HasReference reports whether a value holds a dynamic reference anywhere.
func HasReference(v any) bool {
	return jsonvalue.Contains(v, "{{resolve:")
}

// Resolve replaces every dynamic reference in a value. A string may contain any number of references. Resolve returns a *ReferenceError
// for the first reference that can't be resolved. It returns diag.Diagnostics if a reference is malformed or the result would be larger
// than limits.Value.
func (r *Resolver) Resolve(ctx context.Context, in Where, v any) (Resolved, error) {
	out := Resolved{Secrets: map[string]string{}}
	refs, diags := intrinsic.DynamicReferences(v, "Properties")
	if err := diags.Err(); err != nil {
		return out, err
	}
	var pairs []string
	values := map[string]Parameter{}
	size := budget.Measure(v)
	for _, ref := range refs {
		value, seen := values[ref.Text]
		if !seen {
			var err error
			if value, err = r.remembered(ctx, in, ref); err != nil {
				return out, &ReferenceError{Reference: ref.Text, Err: err}
			}
			values[ref.Text] = value
			pairs = append(pairs, ref.Text, value.Value)
		}
		if value.Secure {
			out.Secrets[value.Value] = ref.Text
		}
		size.Bytes += len(value.Value) - len(ref.Text)
		if !size.Fits() {
			return out, diag.Diagnostics{budget.TooLarge(ref.Path)}
		}
	}
	if len(pairs) == 0 {
		out.Value = v
		return out, nil
	}
	replacer := strings.NewReplacer(pairs...)
	out.Value = Leaves(v, func(leaf any) any {
		if s, ok := leaf.(string); ok {
			return replacer.Replace(s)
		}
		return leaf
	})
	return out, nil
}

// remembered is value, for a Resolver that may have Known.
func (r *Resolver) remembered(ctx context.Context, in Where, ref intrinsic.DynamicReference) (Parameter, error) {
	r.mu.Lock()
	value, known := r.Known[ref.Text]
	r.mu.Unlock()
	if known {
		return value, nil
	}

	value, err := r.value(ctx, in, ref)
	if err == nil && r.Known != nil {
		r.mu.Lock()
		r.Known[ref.Text] = value
		r.mu.Unlock()
	}
	return value, err
}

func (r *Resolver) value(ctx context.Context, in Where, ref intrinsic.DynamicReference) (Parameter, error) {
	if r.Source == nil {
		return Parameter{}, errors.New("there is nothing here that can resolve it")
	}
	if parsed, err := arn.Parse(ref.Name); err == nil {
		in.Region = parsed.Region
	}
	isSecret := ref.Service == "secretsmanager"
	key := strings.Join([]string{in.Account, in.Region, strconv.FormatBool(isSecret), ref.Name, ref.Stage, ref.Version}, "\x00")
	read := func() (Parameter, error) {
		if isSecret {
			text, err := r.Source.SecretString(ctx, in, ref.Name, ref.Stage, ref.Version)
			return Parameter{Value: text, Secure: true}, err
		}
		return r.Source.Parameter(ctx, in, ref.Name, ref.Version)
	}
	whole, err := r.once(key, read)
	whole.Secure = whole.Secure || ref.Service == "ssm-secure"
	if err != nil || ref.JSONKey == "" {
		return whole, err
	}
	whole.Value, err = r.field(whole.Value, ref.JSONKey)
	return whole, err
}

// field is jsonField, except that a secret which the sandbox has made up has every key.
func (r *Resolver) field(secret, key string) (string, error) {
	value, err := jsonField(secret, key)
	if _, simulated := r.Source.(madeup.Source); err != nil && simulated && madeup.Is(secret) && !json.Valid([]byte(secret)) {
		return secret + "-" + madeup.From(key), nil
	}
	return value, err
}

// once calls read the first time that it sees a key, and returns the cached result afterwards. The only errors that it caches are
// ErrNotFound and ErrDenied, because a retry may fix any other.
func (r *Resolver) once(key string, read func() (Parameter, error)) (Parameter, error) {
	r.mu.Lock()
	if r.cache == nil {
		r.cache = map[string]*cached{}
	}
	c := r.cache[key]
	if c == nil {
		c = &cached{}
		r.cache[key] = c
	}
	r.mu.Unlock()
	c.once.Do(func() { c.value, c.err = read() })
	if c.err != nil && !errors.Is(c.err, ErrNotFound) && !errors.Is(c.err, ErrDenied) {
		r.mu.Lock()
		if r.cache[key] == c {
			delete(r.cache, key)
		}
		r.mu.Unlock()
	}
	return c.value, c.err
}

// jsonField reads a key from a secret that is a JSON object. A value that is not a string is returned as JSON.
func jsonField(secret, key string) (string, error) {
	var object map[string]json.RawMessage
	if json.Unmarshal([]byte(secret), &object) != nil {
		return "", fmt.Errorf("the secret is not a JSON object: %w", ErrUnsuitable)
	}
	raw, ok := object[key]
	if !ok {
		return "", fmt.Errorf("the secret has no key %s: %w", key, ErrUnsuitable)
	}
	var text string
	if json.Unmarshal(raw, &text) == nil {
		return text, nil
	}
	return string(raw), nil
}
