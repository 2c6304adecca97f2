package sandbox

import (
	"cmp"
	"database/sql"
)

// delete deletes a resource, along with the resources that the service would delete in a cascade. It fails if another resource still uses
// one of them in a way that would block the deletion on AWS.
func (o *operation) delete() error {
	row, found, err := o.target()
	if err != nil {
		return err
	}
	if !found {
		return o.recordFailure(o.identifier, fail(failureNotFound, "Resource of type '%s' with identifier '%s' was not found.", o.typeName, o.identifier))
	}
	if message := o.handler().deleteError; message != "" {
		return o.recordFailure(o.identifier, fail(codeGeneralService, "%s", message))
	}
	if by := protectedBy(row.model); by != "" {
		return o.recordFailure(o.identifier, fail(failureInvalidRequest, "the %s is currently protected against deletion by its %s", o.typeName, by))
	}
	if blocked, err := o.blockedByContents(row); err != nil {
		return err
	} else if blocked {
		return o.recordFailure(o.identifier, fail(notEmptyCodes[o.typeName], "the %s is not empty", o.typeName))
	}
	d := &deletion{o: o, deleting: map[int64]resourceRow{row.id: row}, order: []int64{row.id}}
	if err := d.cascade(); err != nil {
		return err
	}
	if h, blocking := d.blocker(); blocking {
		return o.recordFailure(o.identifier, fail(failureConflict, "%s is in use: %s of a %s refers to it", o.typeName, h.path, h.typeName))
	}
	for _, id := range d.order[1:] {
		if child := d.deleting[id]; child.busy(o.now) {
			return o.recordFailure(o.identifier, fail(failureConflict, "%s is in use: another operation is in progress on its %s", o.typeName, child.typeName))
		}
	}
	due := o.due(opDelete, 1)
	for _, id := range d.order {
		if err := o.remove(row.id, id, millis(due)); err != nil {
			return err
		}
		if err := o.recordDeletion(d.deleting[id], due); err != nil {
			return err
		}
	}
	return o.record(o.identifier, statusSuccess, failure{}, nil, row.id, due)
}

// protections lists the deletion protection properties of DynamoDB, RDS, Cognito user pools and EC2 instances (DisableApiTermination). For
// an example, see
// https://docs.aws.amazon.com/amazondynamodb/latest/developerguide/WorkingWithTables.Basics.html#WorkingWithTables.Basics.DeletionProtection
var protections = [...]string{"DeletionProtectionEnabled", "DeletionProtection", "DisableApiTermination"}

// protectedBy returns the name of the property that protects a resource from deletion, or "" if the resource is not protected. Cognito
// uses the value ACTIVE, and the other services use true.
func protectedBy(model map[string]any) string {
	for _, name := range protections {
		if v := model[name]; v == true || v == "ACTIVE" {
			return name
		}
	}
	return ""
}

// remove deletes the resource `id` at the time `due`, or immediately if that time has passed. `owner` is the resource that the caller asked
// to delete. If `id` is a different resource, remove records that it is being deleted as a side effect of deleting `owner`.
func (o *operation) remove(owner, id, due int64) error {
	if due <= millis(o.now) {
		return drop(o.tx, id)
	}
	if err := o.tx.exec(`UPDATE resources SET gone = ? WHERE id = ?`, due, id); err != nil || id == owner {
		return err
	}
	return o.tx.exec(`INSERT OR REPLACE INTO cascades (resource, owner) VALUES (?, ?)`, id, owner)
}

// restore reverts a deletion that has not finished. It also restores the resources that were being deleted along with the resource.
func restore(tx *tx, id int64) error {
	if err := tx.exec(`UPDATE resources SET gone = NULL WHERE id = ? OR id IN (SELECT resource FROM cascades WHERE owner = ?)`, id, id); err != nil {
		return err
	}
	return tx.exec(`DELETE FROM cascades WHERE owner = ?`, id)
}

// deletion collects the resources that one delete request removes: the requested resource, and those that AWS would delete along with it.
// It also collects the references that block their deletion.
type deletion struct {
	o        *operation
	deleting map[int64]resourceRow
	// order lists the keys of the `deleting` map. The requested resource comes first, and each resource comes before those that it owns.
	order    []int64
	blocking []dependent
}

// cascade finds all resources that AWS would delete along with the requested resource. It finds them by following the references between
// resources.
func (d *deletion) cascade() error {
	rel := d.o.s.relations
	for i := 0; i < len(d.order); i++ {
		row := d.deleting[d.order[i]]
		attached, err := d.attached(row)
		if err != nil {
			return err
		}
		for _, child := range attached {
			if _, deleting := d.deleting[child.id]; !deleting {
				d.deleting[child.id] = child
				d.order = append(d.order, child.id)
			}
		}
		t, _ := d.o.s.types(row.typeName)
		found, err := row.dependents(d.o.tx, t)
		if err != nil {
			return err
		}
		for _, dep := range found {
			if _, deleting := d.deleting[dep.id]; deleting {
				continue
			}
			kind := referenceKind{row.typeName, dep.typeName, dep.path}
			switch {
			case rel.owns[kind] || endsWithHandler(dep.typeName):
				child, err := byID(d.o.tx, dep.id)
				if err != nil {
					return err
				}
				shared, err := d.shared(child, dep.path, &row)
				if err != nil {
					return err
				}
				if !shared {
					d.deleting[child.id] = child
					d.order = append(d.order, child.id)
				}
			case rel.outlives[kind] || rel.outlives[referenceKind{d.o.typeName, dep.typeName, dep.path}] || outlivesHandler(dep.typeName):
			case rel.blocksDeletion(kind, dep.required):
				user, err := byID(d.o.tx, dep.id)
				if err != nil {
					return err
				}
				// A name such as that of a data source means something only within its API.
				if api := getString(row.model, "ApiId"); api == "" || cmp.Or(getString(user.model, "ApiId"), api) == api {
					d.blocking = append(d.blocking, dep)
				}
			}
		}
	}
	return nil
}

// blocker returns the first resource that blocks the deletion and is not being deleted itself.
func (d *deletion) blocker() (dependent, bool) {
	for _, h := range d.blocking {
		if _, deleting := d.deleting[h.id]; !deleting {
			return h, true
		}
	}
	return dependent{}, false
}

// shared reports whether a child resource has another owner that is not being deleted. For example, a policy on two queues survives the
// deletion of one queue. An owner that the sandbox did not create is assumed to exist.
func (d *deletion) shared(child resourceRow, path string, owner *resourceRow) (bool, error) {
	v, _ := get(child.model, path)
	list, _ := v.([]any)
	for _, item := range list {
		value, ok := item.(string)
		if !ok {
			continue
		}
		var resource sql.NullInt64
		known, err := d.o.tx.row(`SELECT resource FROM identities WHERE value = ?`, []any{value}, &resource)
		if err != nil {
			return false, err
		}
		if known && !resource.Valid {
			continue
		}
		id := resource.Int64
		if !known {
			if _, err := d.o.tx.row(`SELECT id FROM resources WHERE type = ? AND account = ? AND region = ? AND identifier = ?`,
				[]any{owner.typeName, owner.account, owner.region, value}, &id); err != nil {
				return false, err
			}
		}
		if _, deleting := d.deleting[id]; !deleting {
			return true, nil
		}
	}
	return false, nil
}
