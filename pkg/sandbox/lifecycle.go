package sandbox

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/sandbox/eventual"
)

// create creates a resource, or records why the handler would have failed.
func (o *operation) create() error {
	for attempt := 1; ; attempt++ {
		row, err := o.completeModel(o.desired, nil, nil)
		if err != nil {
			return err
		}
		other, occupied, err := find(o.tx, o.caller, o.typeName, row.identifier)
		if s := o.s.shapes[o.typeName]; err == nil && !occupied && s != nil && s.directAPI != nil && s.directAPI.id != "" {
			// A resource can have a different ID in its service's own API than in Cloud Control. Check that this second ID is not taken
			// either.
			other, occupied, err = findVia(o.tx, routeDirect, s, o.caller, o.typeName, row.direct, []map[string]any{row.model})
		}
		if err != nil {
			return err
		}
		if occupied && attempt < attemptsForUniqueNames && o.generated(row) {
			continue
		}
		if occupied && other.busy(o.now) {
			return apiError(codeConcurrent, "Another operation is in progress on the %s", o.typeName)
		}
		// If a create fails, Cloud Control's progress event has the identifier that the request asked for. That is so even if the
		// identifier belongs to another, existing resource.
		requested := ""
		if o.route == routeCloudControl && (occupied || !o.generated(row)) {
			requested = row.identifier
		}
		if occupied {
			return o.recordFailure(requested, fail(failureAlreadyExists, "Resource of type '%s' with identifier '%s' already exists.", o.typeName, row.identifierIn(o.route)))
		}
		if row.identifier == "" || strings.Trim(row.identifier, "|") == "" {
			return o.recordFailure("", fail(failureInvalidRequest, "%s can't be identified by its properties", o.typeName))
		}
		if ref, missing, err := o.dangling(row.model, nil); err != nil {
			return err
		} else if missing {
			return o.recordFailure(requested, notFound(o.t, ref))
		}
		if f, refused, err := o.checkCIDR(row.model); err != nil {
			return err
		} else if refused {
			return o.recordFailure(requested, f)
		}
		if f, refused, err := o.consistencyFailure(row.model, nil); err != nil {
			return err
		} else if refused {
			return o.recordFailure(requested, f)
		}
		if err := o.handler().complete(row.model); err != nil {
			return err
		}
		if err := o.overwriteAssociation(row); err != nil {
			return err
		}
		due := o.due(opCreate, 1)
		row.createdAt = millis(due)
		taken, err := row.insert(o.tx, o.t, o.s.shapes[o.typeName], o.s.relations)
		if err != nil {
			return err
		}
		if taken != "" {
			if attempt < attemptsForUniqueNames && slices.Contains(row.filled, taken) {
				continue
			}
			return o.recordFailure(requested, fail(failureAlreadyExists, "%s: another resource has this %s", o.typeName, taken))
		}
		if err := o.recordWrite(row, eventual.Made, due); err != nil {
			return err
		}
		return o.record(row.identifierIn(o.route), statusSuccess, failure{}, row.model, row.id, due)
	}
}

// notFound returns the handler error for a reference to a missing resource. EC2 has specific error codes, which its handlers map to
// NotFound. Other services report an invalid request.
func notFound(t *schema.Type, ref reference) failure {
	code := failureInvalidRequest
	if service(t.Name) == "EC2" {
		code = failureNotFound
	}
	return fail(code, "what %s of %s refers to does not exist", ref.path, t.Name)
}

// generated reports whether the sandbox, and not the caller, chose any part of the resource's primary identifier.
func (o *operation) generated(row *resourceRow) bool {
	filled := func(p string) bool { return slices.Contains(row.filled, p) }
	return len(o.t.PrimaryIdentifier) == 0 || slices.ContainsFunc(o.t.PrimaryIdentifier, filled)
}

// completeModel adds generated values, such as IDs and ARNs, to the desired properties. In an update, `previous` has the resource's current
// properties, and `filled` lists the paths in them that the sandbox generated. The values at those paths are kept.
func (o *operation) completeModel(desired, previous map[string]any, filled []string) (*resourceRow, error) {
	model := format.Clone(desired)
	shape := o.s.shapes[o.typeName]
	var kept []string
	for _, path := range filled {
		if r, ok := shape.find(path); ok && !r.applies(model) {
			remove(model, strings.Split(path, "/"))
			continue
		}
		if v, ok := get(previous, path); ok {
			if _, given := get(model, path); !given {
				set(model, path, format.Clone(v))
			}
			kept = append(kept, path)
		}
	}
	row := &resourceRow{account: o.caller.Account, region: o.caller.scopeOf(o.typeName), typeName: o.typeName, route: o.route, model: model}
	var err error
	o.s.withGenerator(func(m *generator) {
		m.caller = o.caller
		m.t = o.t
		m.shape = shape
		m.model = model
		m.now = o.now
		m.label = o.label
		m.sequence = o.sequence
		row.filled, err = m.fill()
		if len(o.t.PrimaryIdentifier) == 0 && getString(model, o.t.RefProperty) == "" {
			row.identifier = strings.ToLower(word(o.typeName)) + "-" + m.madeUp(lowerDigits, 6)
		} else {
			row.identifier = identifierOf(o.t, model)
		}
		m.fillDirect(row)
		err = errors.Join(err, m.err)
	})
	if err != nil {
		return nil, fmt.Errorf("generating the attributes of a %s: %w", o.typeName, err)
	}
	row.filled = append(kept, row.filled...)
	return row, nil
}

// sequence increments the counter with the given key in the database, and returns its new value. The first value is 1.
func (o *operation) sequence(key string) (int, error) {
	if err := o.tx.exec(`INSERT INTO sequences (name, last) VALUES (?, 1) ON CONFLICT (name) DO UPDATE SET last = last + 1`, key); err != nil {
		return 0, err
	}
	var n int
	_, err := o.tx.row(`SELECT last FROM sequences WHERE name = ?`, []any{key}, &n)
	return n, err
}

// target finds the resource to update or delete. It fails if the resource does not accept that during another operation.
func (o *operation) target() (resourceRow, bool, error) {
	row, found, err := findVia(o.tx, o.route, o.s.shapes[o.typeName], o.caller, o.typeName, o.identifier, []map[string]any{o.known, o.desired})
	if err == nil && found && row.busy(o.now) {
		err = o.supersede(&row)
	}
	return row, found, err
}

// update changes a resource in place.
func (o *operation) update() error {
	row, found, err := o.target()
	if err != nil {
		return err
	}
	if !found {
		return apiError(codeNotFound, "Resource of type '%s' with identifier '%s' was not found.", o.typeName, o.identifier)
	}
	before := public(o.t, row.model)
	desired := o.desired
	var unsent map[string]any
	switch o.route {
	case routeCloudControl:
		if !o.t.Updatable {
			return apiError(codeUnsupported, "Resource type %s does not support UPDATE action", o.typeName)
		}
		if message := o.handler().readError; message != "" {
			return apiError(codeGeneralService, "%s", message)
		}
		after, err := applyPatch(before, o.patch)
		if err != nil {
			return apiError(codeValidation, "Invalid patch document: it can't be applied to the resource")
		}
		if changed := changedPaths(o.t.ReadOnly, before, after); len(changed) > 0 {
			return apiError(codeValidation, "Invalid patch update: readOnlyProperties [%s] cannot be updated", pointers(changed))
		}
		desired = after
	default:
		before = row.model
		unsent = row.model
		desired = withoutNulls(desired).(map[string]any)
		o.keepUnchanged(desired, row.model)
		o.keepOtherTags(desired, row.model)
		o.keepOtherItems(desired, row.model)
		for _, path := range row.filled {
			// Generated values stay unless the caller overrides them.
			if v, ok := get(row.model, path); ok && !present(desired, path) {
				set(desired, path, format.Clone(v))
			}
		}
		for _, path := range o.createOnly() {
			// Also keep create-only values that the request omits. An example is a name that Slipway generated for the create because the
			// template had no custom name.
			if v, ok := get(row.model, path); ok && !present(desired, path) && !present(o.known, path) {
				set(desired, path, format.Clone(v))
			}
		}
	}
	if changed := changedPaths(o.createOnly(), before, desired); len(changed) > 0 {
		return apiError(codeNotUpdatable, "Invalid patch update: createOnlyProperties [%s] cannot be updated", pointers(changed))
	}
	if err := checkModel(cmp.Or(o.enforced, o.t), o.callerProperties(desired, row.filled), unsent); err != nil {
		return err
	}
	if o.route == routeCloudControl {
		if f, refused := o.handler().updateFailure(o.t, before, desired); refused {
			return o.recordFailure(o.identifier, f)
		}
		keepOmitted(o.typeName, row.model, before, desired)
	}
	keepSecretValue(o.typeName, row.model, desired)
	filled := renew(o.t, before, desired, row.filled)
	for _, path := range o.t.CreateOnly {
		// The patch was applied to the readable properties, so the result lacks write-only values. Copy back those that are also
		// create-only, because the resource keeps them.
		if v, ok := get(row.model, path); ok && !present(desired, path) {
			set(desired, path, format.Clone(v))
		}
	}
	next, err := o.completeModel(desired, row.model, filled)
	if err != nil {
		return err
	}
	if row.route == routeCloudControl {
		if err := o.handler().complete(next.model); err != nil {
			return err
		}
	}
	if len(o.t.PrimaryIdentifier) > 0 && next.identifier != row.identifier {
		return o.recordFailure(o.identifier, fail(failureNotUpdatable, "the identifier of a %s can't be changed", o.typeName))
	}
	if ref, missing, err := o.dangling(next.model, row.model); err != nil {
		return err
	} else if missing {
		return o.recordFailure(o.identifier, notFound(o.t, ref))
	}
	if f, refused, err := o.consistencyFailure(next.model, row.model); err != nil {
		return err
	} else if refused {
		return o.recordFailure(o.identifier, f)
	}
	due := o.due(opUpdate, 1)
	if err := o.tx.exec(`UPDATE resources SET type = ?, model = ?, prior = ?, filled = ?, changed = ? WHERE id = ?`,
		o.typeName, encode(next.model), encode(row.model), encode(next.filled), millis(due), row.id); err != nil {
		return err
	}
	if err := row.keepVersion(o.tx, next.model, millis(due)); err != nil {
		return err
	}
	next.id = row.id
	next.identifier = row.identifier
	if err := next.reindex(o.tx, o.t, o.s.relations); err != nil {
		return err
	}
	if err := o.recordWrite(next, eventual.Granted, due); err != nil {
		return err
	}
	return o.record(o.identifier, statusSuccess, failure{}, next.model, row.id, due)
}

// keepUnchanged keeps the current value of every property that the caller has not changed since the last deploy, even if that value has
// drifted. This mimics Slipway's own providers, which send only the changed properties to a service's API.
func (o *operation) keepUnchanged(desired, model map[string]any) {
	if o.known == nil {
		return
	}
	live := settableOf(o.t, model)
	for name := range o.t.Properties {
		if !reflect.DeepEqual(o.known[name], o.desired[name]) {
			continue
		}
		if v, ok := live[name]; ok {
			desired[name] = format.Clone(v)
		} else if !slices.Contains(o.t.Required, name) && !o.t.IsWriteOnly([]string{name}) && !o.t.IsReadOnly([]string{name}) {
			delete(desired, name)
		}
	}
}

// reindex updates the resource's index rows. It replaces the references to other resources, and adds any new names, IDs or ARNs by which
// other resources can refer to this resource.
func (r *resourceRow) reindex(tx *tx, t *schema.Type, rel relations) error {
	if err := tx.exec(`DELETE FROM refs WHERE resource = ?`, r.id); err != nil {
		return err
	}
	return r.index(tx, t, rel)
}

// createOnly lists the paths that can't change, according to either the registry schema or the service specification.
func (o *operation) createOnly() []string {
	out := append([]string{}, o.t.CreateOnly...)
	for _, path := range slices.Sorted(maps.Keys(o.t.Replacements)) {
		if o.t.Replacements[path] == schema.ReplaceAlways && !slices.Contains(out, path) {
			out = append(out, path)
		}
	}
	return out
}

// callerProperties returns the part of a model that a caller may set. It omits read-only properties and generated attributes.
func (o *operation) callerProperties(model map[string]any, filled []string) map[string]any {
	m := withoutReadOnly(o.t, model)
	for _, path := range filled {
		if keys := strings.Split(path, "/"); !settable(o.t, keys) {
			remove(m, keys)
		}
	}
	restoreRequired(o.t, &o.t.Definition, model, m)
	return m
}

// restoreRequired puts an empty object in place of each required object that is in `before` but missing from `after`. Such an object
// disappears when the read-only properties are removed, if it has no other fields.
func restoreRequired(t *schema.Type, def *schema.Definition, before, after map[string]any) {
	for _, name := range def.Required {
		if _, object := before[name].(map[string]any); object && after[name] == nil {
			after[name] = map[string]any{}
		}
	}
	for name, value := range after {
		p := def.Properties[name]
		inner, isObject := value.(map[string]any)
		was, wasObject := before[name].(map[string]any)
		if p != nil && isObject && wasObject && t.Definitions[p.Ref] != nil {
			restoreRequired(t, t.Definitions[p.Ref], was, inner)
		}
	}
}

// settable reports whether a path is a property that a template may set.
func settable(t *schema.Type, path []string) bool {
	def := &t.Definition
	for i, name := range path {
		if def == nil {
			// The path leads into a free-form JSON value, in which a template may set anything.
			return true
		}
		p := def.Properties[name]
		if p == nil {
			return def.Open
		}
		if i == len(path)-1 {
			return true
		}
		def = t.Definitions[p.Ref]
	}
	return true
}

// cancel cancels an operation in progress and reverts its effects.
func (s *Sandbox) cancel(ctx context.Context, caller Caller, token string) (ProgressEvent, error) {
	var event ProgressEvent
	err := s.db.update(ctx, func(tx *tx) error {
		var found []requestRow
		err := tx.rows(`SELECT `+requestColumns+` FROM requests WHERE token = ? AND account = ? AND region = ? AND route = ?`,
			[]any{token, caller.Account, caller.Region, routeCloudControl}, func(rows *sql.Rows) error {
				r, err := scanRequest(rows.Scan)
				found = append(found, r)
				return err
			})
		if err != nil {
			return err
		}
		if len(found) == 0 {
			return apiError(codeRequestNotFound, "Request with token %s was not found", token)
		}
		r := found[0]
		now := s.now()
		if r.finished(now) {
			return apiError(codeConcurrentModify, "Only requests that are pending or in progress can be cancelled")
		}
		if err := s.revert(tx, r); err != nil {
			return err
		}
		r.status = statusCancelled
		r.failure = failure{}
		r.model = ""
		if err := tx.exec(`UPDATE requests SET status = ?, code = '', message = '', model = '' WHERE token = ?`, r.status, token); err != nil {
			return err
		}
		event = r.event(now, false, s.speed)
		return nil
	})
	return event, err
}

// revert reverts the changes of an unfinished operation.
func (s *Sandbox) revert(tx *tx, r requestRow) error {
	if r.resource == 0 {
		return nil
	}
	switch r.operation {
	case opCreate:
		return drop(tx, r.resource)
	case opDelete:
		return restore(tx, r.resource)
	}
	row, found, err := find(tx, r.caller, r.typeName, r.identifier)
	if err != nil || !found || row.prior == nil {
		return err
	}
	if err := tx.exec(`DELETE FROM versions WHERE resource = ? AND since = ?`, row.id, row.changed); err != nil {
		return err
	}
	row.model = row.prior
	row.prior = nil
	if err := tx.exec(`UPDATE resources SET model = ?, prior = '', changed = 0 WHERE id = ?`, encode(row.model), row.id); err != nil {
		return err
	}
	t, _ := s.types(r.typeName)
	return row.reindex(tx, t, s.relations)
}
