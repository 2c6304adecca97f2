package sandbox

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strconv"
)

// versionedBy returns the properties whose change creates a new version, or nil if AWS keeps no versions of the type
// (https://docs.aws.amazon.com/systems-manager/latest/userguide/sysman-paramstore-versions.html,
// https://docs.aws.amazon.com/secretsmanager/latest/userguide/whats-in-a-secret.html#term_version).
func versionedBy(typeName string) []string {
	switch typeName {
	case parameterType:
		return []string{"AllowedPattern", "DataType", "Description", "Policies", "Tier", "Type", "Value"}
	case secretType:
		return []string{"GenerateSecretString", "SecretString"}
	}
	return nil
}

// version is one version of a resource. Numbers start at 1.
type version struct {
	number int
	model  map[string]any
}

// keepVersion stores a new version of a resource, such as an SSM parameter, if the update to next changes a property that AWS keeps
// versions of. The version becomes visible at the time due. Version 1 is not stored when the resource is created, so the first such update
// stores it too.
func (r *resourceRow) keepVersion(tx *tx, next map[string]any, due int64) error {
	if !slices.ContainsFunc(versionedBy(r.typeName), func(name string) bool { return !reflect.DeepEqual(r.model[name], next[name]) }) {
		return nil
	}
	const add = `INSERT INTO versions (resource, version, model, since) SELECT ?, coalesce(max(version), 0) + 1, ?, ? FROM versions WHERE resource = ?`
	written, err := tx.row(`SELECT 1 FROM versions WHERE resource = ?`, []any{r.id}, new(int))
	if err == nil && !written {
		err = tx.exec(add, r.id, encode(r.model), r.createdAt, r.id)
	}
	return errors.Join(err, tx.exec(add, r.id, encode(next), due, r.id))
}

// versionsOf lists the currently visible versions of a resource, oldest first.
func (s *Sandbox) versionsOf(ctx context.Context, r resourceRow) ([]version, error) {
	now := s.now()
	rows, err := s.db.read.QueryContext(ctx, `SELECT version, model FROM versions WHERE resource = ? AND since <= ? ORDER BY version`, r.id, millis(now))
	if err != nil {
		return nil, err
	}
	var out []version
	err = eachRow(rows, func(rows *sql.Rows) error {
		var v version
		var model string
		if err := rows.Scan(&v.number, &model); err != nil {
			return err
		}
		var err error
		v.model, err = decodeObject(model)
		out = append(out, v)
		return err
	})
	if model, ok := r.visible(now); ok && len(out) == 0 {
		out = []version{{number: 1, model: model}}
	}
	return out, err
}

// parameterType is the type of a parameter of Systems Manager.
const parameterType = "AWS::SSM::Parameter"

// ParameterValue returns the value of an SSM parameter, as GetParameter would. number is the version, or "" for the latest. It returns
// a *Refusal with the code ResourceNotFoundException if the parameter or version does not exist.
func (s *Sandbox) ParameterValue(ctx context.Context, caller Caller, name, number string) (string, error) {
	found, err := s.versioned(ctx, caller, parameterType, name, func(resourceRow, map[string]any) bool { return true })
	if err != nil {
		return "", fmt.Errorf("reading a simulated parameter: %w", err)
	}
	for i, v := range found {
		if number == "" && i == len(found)-1 || number == strconv.Itoa(v.number) {
			value, _ := v.model["Value"].(string)
			return value, nil
		}
	}
	if len(found) > 0 {
		return "", apiError(codeNotFound, "Systems Manager could not find version %s of %s.", number, name)
	}
	return "", apiError(codeNotFound, "Parameter %s not found.", name)
}

// versioned returns the versions of an SSM parameter, a secret or a similar resource. The match callback selects the resource, and the
// result is nil if it selects none. If identifier is not empty, only resources with that identifier are considered.
func (s *Sandbox) versioned(ctx context.Context, caller Caller, typeName, identifier string, match func(r resourceRow, model map[string]any) bool) ([]version, error) {
	rows, err := s.db.read.QueryContext(ctx, `SELECT `+resourceColumns+` FROM resources WHERE type = ? AND account = ? AND region = ? AND (? = '' OR identifier = ?)`,
		typeName, caller.Account, caller.scopeOf(typeName), identifier, identifier)
	if err != nil {
		return nil, err
	}
	var selected *resourceRow
	now := s.now()
	err = eachRow(rows, func(rows *sql.Rows) error {
		r, err := scanResource(rows.Scan)
		if err != nil {
			return err
		}
		if model, ok := r.visible(now); ok && match(r, model) {
			selected = &r
		}
		return nil
	})
	if err != nil || selected == nil {
		return nil, err
	}
	return s.versionsOf(ctx, *selected)
}
