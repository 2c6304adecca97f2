package sandbox

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/resource/madeup"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// Refusal is the error for a request that is rejected before an operation starts, like Cloud Control's exceptions. Code is AWS's error
// code. Message contains no property value.
type Refusal struct {
	Code    string
	Message string
}

// Error implements error.
func (r *Refusal) Error() string { return r.Code + ": " + r.Message }

func apiError(code, format string, args ...any) error {
	return &Refusal{Code: code, Message: fmt.Sprintf(format, args...)}
}

// The error codes of rejected requests
// (https://docs.aws.amazon.com/cloudcontrolapi/latest/APIReference/API_CreateResource.html#API_CreateResource_Errors).
// ValidationException is not in that list, but the service returns it for a model that does not fit the schema and for a patch of a
// read-only property.
const (
	codeValidation       = "ValidationException"
	codeInvalidRequest   = "InvalidRequestException"
	codeTypeNotFound     = "TypeNotFoundException"
	codeUnsupported      = "UnsupportedActionException"
	codeNotFound         = "ResourceNotFoundException"
	codeNotUpdatable     = "NotUpdatableException"
	codeConcurrent       = "ConcurrentOperationException"
	codeConcurrentModify = "ConcurrentModificationException"
	codeTokenConflict    = "ClientTokenConflictException"
	codeRequestNotFound  = "RequestTokenNotFoundException"
	codeUnknownOperation = "UnknownOperationException"
	codeGeneralService   = "GeneralServiceException"
	codeInternal         = "InternalFailure"
)

// The codes of failed operations
// (https://docs.aws.amazon.com/cloudformation-cli/latest/userguide/resource-type-test-contract-errors.html).
const (
	failureNone           = ""
	failureAlreadyExists  = "AlreadyExists"
	failureNotFound       = "NotFound"
	failureInvalidRequest = "InvalidRequest"
	failureConflict       = "ResourceConflict"
	failureAccessDenied   = "AccessDenied"
	failureNotUpdatable   = "NotUpdatable"
)

// The operation statuses that the sandbox uses.
const (
	statusInProgress = "IN_PROGRESS"
	statusSuccess    = "SUCCESS"
	statusFailed     = "FAILED"
	statusCancelled  = "CANCEL_COMPLETE"
)

// Types that CloudFormation implements itself.
const (
	customType      = "AWS::CloudFormation::CustomResource"
	customPrefix    = "Custom::"
	nestedStackType = "AWS::CloudFormation::Stack"
)

// The limits that the sandbox applies to requests, polling delays and name generation.
const (
	tokenTTL               = 36 * time.Hour     // how long a client token is remembered
	requestTTL             = 7 * 24 * time.Hour // how long a request's status is available
	maxModel               = 262144             // the maximum size of a desired state or patch document, in bytes
	shortestPollHint       = 250 * time.Millisecond
	longestPollHint        = 5 * time.Second
	attemptsForUniqueNames = 8
)

// failure is the handler error code and message of a failed operation.
type failure struct{ code, message string }

func fail(code, format string, args ...any) failure {
	return failure{code, fmt.Sprintf(format, args...)}
}

// mutation is a request to create, update or delete.
type mutation struct {
	caller     Caller
	route      route
	op         string
	typeName   string
	identifier string // set for an update or a delete
	// desired has all of the resource's properties. It is set for a create, and for an update that does not go through Cloud Control.
	desired     map[string]any
	patch       string // set for an update through Cloud Control
	clientToken string
	// known has properties that distinguish resources with the same ID under different parents, such as the "prod" stages of two APIs. It
	// is ignored when requests are compared for idempotency (see digest).
	known map[string]any
	// label becomes part of the physical ID, for resource types whose ID is chosen by the caller. It is ignored when requests are compared
	// for idempotency (see digest).
	label string
	// stabilize is true if the caller waits for the resource to stabilize, as CloudFormation does.
	stabilize bool
	// noWait is true if the caller waits only until the resource accepts calls.
	noWait bool
	// deleteContents is true if a delete empties the bucket or repository first.
	deleteContents bool
}

// digest returns a hash that is equal for identical requests.
func (m mutation) digest() string {
	h := sha256.New()
	fmt.Fprintf(h, "%s\x00%s\x00%s\x00%s\x00%s\x00", m.route, m.op, m.typeName, m.identifier, m.patch)
	if m.desired != nil {
		fmt.Fprint(h, encode(m.desired))
	}
	return hex.EncodeToString(h.Sum(nil))
}

var (
	typePattern  = lazy.Regexp(`^[A-Za-z0-9]{2,64}::[A-Za-z0-9]{2,64}::[A-Za-z0-9]{2,64}$`)
	tokenPattern = lazy.Regexp(`^[-A-Za-z0-9+/=]{1,128}$`)
)

// lookup returns a type's schema, and checks that the given API (Cloud Control or the direct API) supports the type.
func (s *Sandbox) lookup(r route, typeName string) (*schema.Type, error) {
	if strings.HasPrefix(typeName, customPrefix) || typeName == customType {
		return nil, apiError(codeUnsupported, "%s has its own handler: invoke that", typeName)
	}
	if !typePattern().MatchString(typeName) {
		return nil, apiError(codeValidation, "the type name does not match %s", typePattern())
	}
	t, ok := s.types(typeName)
	if !ok {
		return nil, apiError(codeTypeNotFound, "The type '%s' cannot be found.", typeName)
	}
	if typeName == nestedStackType {
		return nil, apiError(codeUnsupported, "the sandbox does not deploy nested stacks: %s is not simulated", typeName)
	}
	if r == routeCloudControl && !t.Provisionable {
		return nil, apiError(codeUnsupported, "Resource type %s does not support CREATE, READ, UPDATE or DELETE action", typeName)
	}
	return t, nil
}

// submit accepts a create, update or delete request and returns its first progress event. If an earlier request had the same client token,
// it returns the progress of that request instead. The outcome is decided immediately, and becomes visible after the simulated latency.
func (s *Sandbox) submit(ctx context.Context, m mutation) (ProgressEvent, error) {
	t, err := s.lookup(m.route, m.typeName)
	if err != nil {
		return ProgressEvent{}, err
	}
	if m.clientToken != "" && !tokenPattern().MatchString(m.clientToken) {
		return ProgressEvent{}, apiError(codeValidation, "the client token does not match %s", tokenPattern())
	}
	enforced := s.enforced(ctx, t)
	if m.op == opCreate {
		m.desired = withoutNulls(m.desired).(map[string]any)
		if err := checkModel(enforced, m.desired, nil); err != nil {
			return ProgressEvent{}, err
		}
	}
	digest := m.digest()
	var event ProgressEvent
	err = s.db.update(ctx, func(tx *tx) error {
		now := s.now()
		if err := sweep(tx, now); err != nil {
			return err
		}
		earlier, found, err := replay(tx, m, digest, now)
		if err != nil {
			return err
		}
		if found {
			event = earlier.event(now, false, s.speed)
			return nil
		}
		o := &operation{s: s, tx: tx, t: t, enforced: enforced, mutation: m, digest: digest, now: now}
		switch m.op {
		case opCreate:
			err = o.create()
		case opUpdate:
			err = o.update()
		case opDelete:
			err = o.delete()
		}
		if err != nil {
			return err
		}
		event = o.request.event(now, true, s.speed)
		return nil
	})
	return event, err
}

// checkModel validates properties against the type's schema, as Cloud Control does before it calls a handler. unsent has the
// current properties in an update that sends only changes. A text that is the same there is not validated, and neither is
// a value that AWS may accept although the schema forbids it.
func checkModel(t *schema.Type, properties, unsent map[string]any) error {
	if len(t.Properties) == 0 && len(t.Attributes) == 0 && len(t.ReadOnly) == 0 {
		// The schema is empty, so there is nothing to validate the properties against.
		return nil
	}
	problems := schema.Validate(t, properties, schema.Options{Opaque: madeup.Is})
	problems = slices.DeleteFunc(problems, func(p schema.Problem) bool {
		was, _ := jsonvalue.At(unsent, p.Path)
		is, _ := jsonvalue.At(properties, p.Path)
		text, isText := is.(string)
		unchanged := isText && was == text && p.Kind != schema.ProblemUnknown && p.Kind != schema.ProblemReadOnly
		return unchanged || p.Doubtful
	})
	if len(problems) == 0 {
		return nil
	}
	parts := make([]string, len(problems))
	for i, p := range problems {
		owner := p.Path
		if p.Kind == schema.ProblemRequired || p.Kind == schema.ProblemUnknown {
			owner = p.Path[:max(0, len(p.Path)-1)]
		}
		at := "#"
		if len(owner) > 0 {
			at += "/" + strings.Join(owner, "/")
		}
		last := ""
		if len(p.Path) > 0 {
			last = p.Path[len(p.Path)-1]
		}
		switch p.Kind {
		case schema.ProblemRequired:
			parts[i] = fmt.Sprintf("%s: required key [%s] not found", at, last)
		case schema.ProblemUnknown:
			parts[i] = fmt.Sprintf("%s: extraneous key [%s] is not permitted", at, last)
		case schema.ProblemReadOnly:
			parts[i] = fmt.Sprintf("%s: read-only property [%s] cannot be specified", at, last)
		default:
			parts[i] = fmt.Sprintf("%s: %s", at, p.Message)
		}
	}
	return apiError(codeValidation, "Model validation failed (%s)", strings.Join(parts, "\n"))
}

// operation is a create, update or delete request, together with the database transaction that carries it out.
type operation struct {
	mutation
	s       *Sandbox
	tx      *tx
	t       *schema.Type
	digest  string
	now     time.Time
	request requestRow
	// enforced is the schema that an update must satisfy. If it is nil, that is t.
	enforced *schema.Type
}

// due returns the time at which the operation ends. `part` is the fraction of the simulated latency to apply: 1 is the whole latency.
func (o *operation) due(op string, part float64) time.Time {
	if o.s.speed <= 0 {
		return o.now
	}
	d := o.s.latencies.sample(o.typeName, o.s.latencies.awaited(o.typeName, op, o.route, o.noWait), o.route, o.s.seed, o.digest)
	if o.stabilize && part == 1 {
		d += o.s.latencies.sample(o.typeName, opStabilize, o.route, o.s.seed, o.digest)
	}
	return o.now.Add(time.Duration(float64(d) * part / o.s.speed))
}

// record stores the request and its outcome in the database. Clients see the outcome from the time due.
func (o *operation) record(identifier, status string, f failure, model map[string]any, resource int64, due time.Time) error {
	text := ""
	if model != nil {
		text = encode(public(o.t, model))
	}
	token := ""
	o.s.withGenerator(func(m *generator) { token, _ = m.builtin("uuid") })
	o.request = requestRow{
		token: token, caller: o.caller, route: o.route, clientToken: o.clientToken, digest: o.digest, operation: o.op,
		typeName: o.typeName, identifier: identifier, status: status, failure: f, model: text, resource: resource,
		started: millis(o.now), due: millis(due),
	}
	return o.request.insert(o.tx)
}

// recordFailure stores a failed operation. A failure takes less simulated time than a success.
func (o *operation) recordFailure(identifier string, f failure) error {
	return o.record(identifier, statusFailed, f, nil, 0, o.due(o.op, 0.25))
}

// identifierOf joins the values of the primary identifier.
func identifierOf(t *schema.Type, model map[string]any) string {
	paths := t.PrimaryIdentifier
	if len(paths) == 0 && t.RefProperty != "" {
		paths = []string{t.RefProperty}
	}
	parts := make([]string, len(paths))
	for i, p := range paths {
		parts[i] = getString(model, p)
	}
	return strings.Join(parts, "|")
}

func millis(t time.Time) int64 { return t.UnixMilli() }
