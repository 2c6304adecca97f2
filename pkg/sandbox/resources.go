package sandbox

import (
	"database/sql"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// resourceRow is one simulated resource as the database stores it. It includes the write-only properties, which reads don't return.
type resourceRow struct {
	id         int64
	account    string
	region     string
	typeName   string
	identifier string
	route      route
	// direct is the resource's ID in the service's own API, which may differ from its identifier in Cloud Control.
	direct string
	// attributes holds the values that the resource's own AWS service returns, but Cloud Control does not.
	attributes map[string]any
	model      map[string]any
	// prior holds the properties from before the latest update. Reads return them until the update finishes, at the time in changed.
	prior map[string]any
	// filled lists the paths of the values in model that the sandbox generated, such as an ARN.
	filled    []string
	createdAt int64
	changed   int64
	deletedAt sql.NullInt64
}

const resourceColumns = `id, account, region, type, identifier, route, direct, answers, model, prior, filled, born, changed, gone`

// scanResource reads a resource from a database row. The query must select resourceColumns.
func scanResource(scan func(...any) error) (resourceRow, error) {
	var r resourceRow
	var attributes, model, prior, filled string
	if err := scan(&r.id, &r.account, &r.region, &r.typeName, &r.identifier, &r.route, &r.direct, &attributes, &model, &prior, &filled, &r.createdAt, &r.changed, &r.deletedAt); err != nil {
		return r, err
	}
	var err error
	if r.model, err = decodeObject(model); err != nil {
		return r, fmt.Errorf("reading the model of %s in the sandbox: %w", r.typeName, err)
	}
	if attributes != "" {
		if r.attributes, err = decodeObject(attributes); err != nil {
			return r, fmt.Errorf("reading the attributes of %s in the sandbox: %w", r.typeName, err)
		}
	}
	if prior != "" {
		if r.prior, err = decodeObject(prior); err != nil {
			return r, fmt.Errorf("reading the model of %s in the sandbox: %w", r.typeName, err)
		}
	}
	if filled != "" {
		if err := json.Unmarshal([]byte(filled), &r.filled); err != nil {
			return r, fmt.Errorf("reading the model of %s in the sandbox: %w", r.typeName, err)
		}
	}
	return r, nil
}

// visible returns the properties that a read of the resource shows at the time now. During an update, those are still the old properties.
// It returns false if the resource does not exist at that time.
func (r resourceRow) visible(now time.Time) (map[string]any, bool) {
	n := millis(now)
	if r.createdAt > n || r.deletedAt.Valid && r.deletedAt.Int64 <= n {
		return nil, false
	}
	if r.changed > n && r.prior != nil {
		return r.prior, true
	}
	return r.model, true
}

// busy reports whether an operation on the resource is in progress.
func (r resourceRow) busy(now time.Time) bool {
	n := millis(now)
	return r.createdAt > n || r.changed > n || r.deletedAt.Valid && r.deletedAt.Int64 > n
}

// byID reads a resource by its row ID.
func byID(tx *tx, id int64) (resourceRow, error) {
	var r resourceRow
	err := tx.rows(`SELECT `+resourceColumns+` FROM resources WHERE id = ?`, []any{id}, func(rows *sql.Rows) (err error) {
		r, err = scanResource(rows.Scan)
		return err
	})
	return r, err
}

// find reads a resource by its identifier in Cloud Control.
func find(tx *tx, caller Caller, typeName, identifier string) (resourceRow, bool, error) {
	return findVia(tx, routeCloudControl, nil, caller, typeName, identifier, nil)
}

// findVia reads a resource by its ID. via says whether that is the ID in Cloud Control or the ID in the service's own API. If several
// resources have the ID, it chooses among them by the property values in known.
func findVia(tx *tx, via route, s *shape, caller Caller, typeName, identifier string, known []map[string]any) (resourceRow, bool, error) {
	statement, args := query(via, caller, typeName, identifier)
	var all []resourceRow
	if err := tx.rows(statement, args, scanAll(&all)); err != nil {
		return resourceRow{}, false, err
	}
	r, found := disambiguate(s, all, known)
	if found {
		r = r.describedAs(typeName)
	}
	return r, found, nil
}

// insert stores a new simulated resource in the database. It also stores the names that the resource reserves, its generated IDs and ARNs,
// and its references to other resources. If another resource has reserved one of the names, insert stores nothing and returns the path of
// the property that holds that name.
func (r *resourceRow) insert(tx *tx, t *schema.Type, s *shape, rel relations) (claimed string, err error) {
	spaces := claimsOf(r, s)
	for _, c := range spaces {
		taken, err := tx.row(`SELECT 1 FROM claims WHERE space = ? AND name = ?`, []any{c.space, c.name}, new(int))
		if err != nil {
			return "", err
		}
		if taken {
			return c.path, nil
		}
	}
	attributes := ""
	if r.attributes != nil {
		attributes = encode(r.attributes)
	}
	r.id, err = tx.insert(`INSERT INTO resources (account, region, type, identifier, route, direct, answers, model, filled, born) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?)`,
		r.account, r.region, r.typeName, r.identifier, r.route, r.direct, attributes, encode(r.model), encode(r.filled), r.createdAt)
	if err != nil {
		return "", err
	}
	for _, c := range spaces {
		if err := tx.exec(`INSERT INTO claims (space, name, resource) VALUES (?, ?, ?)`, c.space, c.name, r.id); err != nil {
			return "", err
		}
	}
	return "", r.index(tx, t, rel)
}

// index adds the resource to two lookup tables. One holds the generated values that identify it, such as its ARN. The other holds its
// references to other resources.
func (r *resourceRow) index(tx *tx, t *schema.Type, rel relations) error {
	for _, v := range identities(r) {
		if err := tx.exec(`INSERT INTO identities (value, type, resource) VALUES (?, ?, ?)
			ON CONFLICT (value) DO UPDATE SET resource = excluded.resource, type = excluded.type WHERE identities.resource IS NULL`, v, r.typeName, r.id); err != nil {
			return err
		}
	}
	for _, ref := range rel.references(t, r.model) {
		if err := tx.exec(`INSERT OR REPLACE INTO refs (value, resource, path, relation, required) VALUES (?, ?, ?, ?, ?)`,
			ref.value, r.id, ref.path, ref.relation, ref.required); err != nil {
			return err
		}
	}
	return nil
}

// drop deletes a resource. Its generated IDs and ARNs are kept and marked as deleted, so that later references to the resource fail.
func drop(tx *tx, id int64) error {
	if err := forgetPrincipal(tx, id); err != nil {
		return err
	}
	for _, q := range []string{
		`DELETE FROM resources WHERE id = ?`,
		`DELETE FROM claims WHERE resource = ?`,
		`DELETE FROM refs WHERE resource = ?`,
		`DELETE FROM cascades WHERE resource = ?`,
		`DELETE FROM versions WHERE resource = ?`,
		`UPDATE identities SET resource = NULL WHERE resource = ?`,
	} {
		if err := tx.exec(q, id); err != nil {
			return err
		}
	}
	return nil
}

// sweep removes the resources whose deletion has finished, and expired requests.
func sweep(tx *tx, now time.Time) error {
	var ids []int64
	err := tx.rows(`SELECT id FROM resources WHERE gone IS NOT NULL AND gone <= ?`, []any{millis(now)}, func(rows *sql.Rows) error {
		var id int64
		ids = append(ids, 0)
		err := rows.Scan(&id)
		ids[len(ids)-1] = id
		return err
	})
	if err != nil {
		return err
	}
	for _, id := range ids {
		if err := drop(tx, id); err != nil {
			return err
		}
	}
	return tx.exec(`DELETE FROM requests WHERE started < ?`, millis(now.Add(-requestTTL)))
}

// claimed is a name that one resource has reserved, so that no other resource of its type can use the name. space says where the name must
// be unique: in one account and region, or everywhere. path is the property that holds the name.
type claimed struct{ space, name, path string }

func claimsOf(r *resourceRow, s *shape) []claimed {
	if s == nil {
		return nil
	}
	var out []claimed
	for _, c := range s.claims {
		name := getString(r.model, c.path)
		if name == "" {
			continue
		}
		space := r.typeName
		if !c.global {
			space += " " + r.account + " " + r.region
		}
		out = append(out, claimed{space, name, c.path})
	}
	return out
}

// identities returns the generated values that uniquely identify a resource. It ignores names that the caller chose, even if they look
// like IDs.
func identities(r *resourceRow) []string {
	var out []string
	add := func(s string) {
		if globallyUnique(s) && !slices.Contains(out, s) {
			out = append(out, s)
		}
	}
	for _, path := range r.filled {
		v := getString(r.model, path)
		add(v)
		// A log group's ARN is also written without the final ":*".
		if base, ok := strings.CutSuffix(v, ":*"); ok {
			add(base)
		}
	}
	return out
}

// dependent is an existing resource that refers to another one.
type dependent struct {
	id             int64
	typeName, path string
	required       bool
}

// dependents lists the live resources that refer to r. The list has one entry for each referring property.
func (r *resourceRow) dependents(tx *tx, t *schema.Type) ([]dependent, error) {
	var out []dependent
	collect := func(query string, args ...any) error {
		return tx.rows(query, args, func(rows *sql.Rows) error {
			var d dependent
			err := rows.Scan(&d.id, &d.typeName, &d.path, &d.required)
			if err == nil && !slices.Contains(out, d) {
				out = append(out, d)
			}
			return err
		})
	}
	own, err := r.identityValues(tx)
	if err != nil {
		return nil, err
	}
	for _, v := range own {
		if err := collect(`SELECT o.id, o.type, f.path, f.required FROM refs f JOIN resources o ON o.id = f.resource WHERE f.value = ? AND f.resource <> ?`, v, r.id); err != nil {
			return nil, err
		}
	}
	// A name, unlike an ARN or a generated ID, is not unique everywhere. It counts as a reference to r only within r's account and region,
	// and only in a property that is known to refer to resources of r's type.
	for _, v := range namesOf(t, r) {
		if err := collect(`SELECT o.id, o.type, f.path, f.required FROM refs f JOIN resources o ON o.id = f.resource
			WHERE f.value = ? AND f.resource <> ? AND f.relation = ? AND o.account = ? AND (? = '`+GlobalRegion+`' OR o.region = ?)`,
			v, r.id, r.typeName, r.account, r.region, r.region); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// identityValues reads the generated values that identify the resource, such as its ARN, from the database.
func (r *resourceRow) identityValues(tx *tx) ([]string, error) {
	var out []string
	err := tx.rows(`SELECT value FROM identities WHERE resource = ?`, []any{r.id}, func(rows *sql.Rows) error {
		var v string
		err := rows.Scan(&v)
		out = append(out, v)
		return err
	})
	return out, err
}

// namesOf returns the names and IDs by which other resources may refer to r. If r's identifier consists of several properties, the result
// includes only the read-only ones, which AWS generates.
func namesOf(t *schema.Type, r *resourceRow) []string {
	out := []string{r.identifier}
	if len(t.PrimaryIdentifier) > 1 {
		out = nil
		for _, p := range t.PrimaryIdentifier {
			if t.IsReadOnly(strings.Split(p, "/")) {
				out = append(out, getString(r.model, p))
			}
		}
	}
	kind := word(r.typeName)
	for _, p := range []string{t.RefProperty, kind + "Name", kind + "Id", kind + "Identifier", "Id", "Name"} {
		if v := getString(r.model, p); p != "" && v != "" && !slices.Contains(out, v) && (len(t.PrimaryIdentifier) < 2 || t.IsReadOnly([]string{p})) {
			out = append(out, v)
		}
	}
	return out
}

// dangling looks in a resource's properties (model) for a reference to a resource that was deleted or is still being created. It returns
// the first such reference. A resource that the sandbox never created is assumed to exist elsewhere. previous holds the properties from
// before an update, and is nil for a create. References that are already in previous are not checked again.
func (o *operation) dangling(model, previous map[string]any) (reference, bool, error) {
	before := o.s.relations.references(o.t, previous)
	for _, ref := range o.s.relations.references(o.t, model) {
		if !o.s.relations.mustExist(o.typeName, ref) || slices.Contains(before, ref) {
			continue
		}
		var resource sql.NullInt64
		known, err := o.tx.row(`SELECT resource FROM identities WHERE value = ?`, []any{ref.value}, &resource)
		if err != nil {
			return ref, false, err
		}
		if !known {
			continue
		}
		there, err := o.tx.row(`SELECT 1 FROM resources WHERE id = ? AND born <= ?`, []any{resource.Int64, millis(o.now)}, new(int))
		if err != nil {
			return ref, false, err
		}
		if !there {
			return ref, true, nil
		}
	}
	return reference{}, false, nil
}
