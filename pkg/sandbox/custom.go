package sandbox

import (
	"context"
	"crypto/sha256"
	"database/sql"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/resource/madeup"
)

// CustomResourceEvent is what a custom resource's handler is invoked with
// (https://docs.aws.amazon.com/AWSCloudFormation/latest/UserGuide/crpg-ref-requests.html), without the response URL: the simulated
// handler responds directly.
type CustomResourceEvent struct {
	// RequestType is Create, Update or Delete.
	RequestType string `json:"RequestType"`
	// RequestID makes the invocation idempotent: the same ID gets the same response.
	RequestID             string         `json:"RequestId"`
	ServiceToken          string         `json:"ServiceToken"`
	StackID               string         `json:"StackId"`
	LogicalResourceID     string         `json:"LogicalResourceId"`
	PhysicalResourceID    string         `json:"PhysicalResourceId,omitempty"` // empty in a Create request
	ResourceType          string         `json:"ResourceType"`
	ResourceProperties    map[string]any `json:"ResourceProperties"`
	OldResourceProperties map[string]any `json:"OldResourceProperties,omitempty"`
	// WantAttributes are the names that the template reads with Fn::GetAtt. A real handler knows which attributes to return, but the
	// simulated one needs this list.
	WantAttributes []string `json:"WantAttributes,omitempty"`
}

// CustomResourceResponse is the handler's response. Status is SUCCESS, FAILED with a Reason, or empty while the handler is running.
type CustomResourceResponse struct {
	Status             string         `json:"Status"`
	Reason             string         `json:"Reason,omitempty"`
	PhysicalResourceID string         `json:"PhysicalResourceId"`
	NoEcho             bool           `json:"NoEcho,omitempty"`
	Data               map[string]any `json:"Data,omitempty"`
}

// invokeCustom is the simulated handler. It stores a custom resource like any other resource, so the resource appears in lists.
// The `began` result is the time of the first invocation with this request ID.
func (s *Sandbox) invokeCustom(ctx context.Context, caller Caller, e CustomResourceEvent) (response CustomResourceResponse, began time.Time, err error) {
	if e.ResourceType != customType && (!strings.HasPrefix(e.ResourceType, customPrefix) || e.ResourceType == customPrefix) {
		return response, began, apiError(codeValidation, "%s is not a custom resource", e.ResourceType)
	}
	if e.RequestID == "" || e.LogicalResourceID == "" || e.ServiceToken == "" {
		return response, began, apiError(codeValidation, "RequestId, LogicalResourceId and ServiceToken are required")
	}
	if (e.RequestType == "Create") != (e.PhysicalResourceID == "") {
		return response, began, apiError(codeValidation, "PhysicalResourceId belongs to Update and Delete, not to Create")
	}
	sum := sha256.Sum256([]byte(encode([]any{e.RequestType, e.ResourceType, e.LogicalResourceID, e.PhysicalResourceID, e.ServiceToken, e.ResourceProperties})))
	digest := hex.EncodeToString(sum[:])
	err = s.db.update(ctx, func(tx *tx) error {
		now := s.now()
		began = now
		if err := sweep(tx, now); err != nil {
			return err
		}
		key := caller.Account + " " + caller.Region + " " + e.RequestID
		var before, text string
		var started int64
		found, err := tx.row(`SELECT digest, response, started FROM responses WHERE request = ?`, []any{key}, &before, &text, &started)
		if err != nil {
			return err
		}
		if found {
			if before != digest {
				return apiError(codeTokenConflict, "the RequestId has already been used in another invocation")
			}
			began = time.UnixMilli(started)
			return json.Unmarshal([]byte(text), &response)
		}
		c := &customCall{s: s, tx: tx, caller: caller, event: e}
		switch e.RequestType {
		case "Create":
			response, err = c.create()
		case "Update":
			response, err = c.update()
		case "Delete":
			response, err = c.delete()
		default:
			err = apiError(codeValidation, "RequestType must be Create, Update or Delete")
		}
		if err == nil && response.Status == statusSuccess {
			err = errors.Join(c.writeExports(), c.removeContents())
		}
		if err != nil {
			return err
		}
		return tx.exec(`INSERT INTO responses (request, digest, response, started) VALUES (?, ?, ?, ?)`, key, digest, encode(response), millis(now))
	})
	return response, began, err
}

type customCall struct {
	s      *Sandbox
	tx     *tx
	caller Caller
	event  CustomResourceEvent
}

// row returns the database row for the custom resource.
func (c *customCall) row(physical string) *resourceRow {
	model := map[string]any{}
	if c.event.ResourceProperties != nil {
		model = format.Clone(withoutNulls(c.event.ResourceProperties)).(map[string]any)
	}
	model["ServiceToken"] = c.event.ServiceToken
	return &resourceRow{account: c.caller.Account, region: c.caller.Region, typeName: c.event.ResourceType, identifier: physical,
		route: routeCustom, model: model, createdAt: millis(c.s.now())}
}

// handlerGone reports whether the custom resource's ServiceToken refers to a Lambda function that has been deleted in this sandbox.
func (c *customCall) handlerGone() (bool, error) {
	var resource sql.NullInt64
	known, err := c.tx.row(`SELECT resource FROM identities WHERE value = ?`, []any{c.event.ServiceToken}, &resource)
	return known && !resource.Valid, err
}

func (c *customCall) failed(physical, format string, args ...any) CustomResourceResponse {
	return CustomResourceResponse{Status: "FAILED", Reason: fmt.Sprintf(format, args...), PhysicalResourceID: physical}
}

func (c *customCall) create() (CustomResourceResponse, error) {
	physical := ""
	c.s.withGenerator(func(m *generator) {
		physical = strings.ToLower(word(c.event.ResourceType)) + "-" + m.madeUp(lowerDigits, 10)
	})
	gone, err := c.handlerGone()
	if err != nil || gone {
		return c.failed(physical, "the function that ServiceToken names does not exist"), err
	}
	row := c.row(physical)
	if err := c.store(row); err != nil {
		return CustomResourceResponse{}, err
	}
	return c.success(physical), nil
}

// store inserts the custom resource. It records no references. Only the real handler knows what the properties mean, and Lambda knows nothing
// of the custom resources that name a function.
func (c *customCall) store(row *resourceRow) (err error) {
	row.id, err = c.tx.insert(`INSERT INTO resources (account, region, type, identifier, route, model, born) VALUES (?, ?, ?, ?, ?, ?, ?)`,
		row.account, row.region, row.typeName, row.identifier, row.route, encode(row.model), row.createdAt)
	return err
}

func (c *customCall) update() (CustomResourceResponse, error) {
	if store := c.autoDeletedStore(); store != "" {
		return c.updateAutoDelete(store)
	}
	physical := c.event.PhysicalResourceID
	// Look the resource up without its resource type, because an update of a custom resource may change the type's name.
	var id int64
	found, err := c.tx.row(`SELECT id FROM resources WHERE account = ? AND region = ? AND route = ? AND identifier = ?`,
		[]any{c.caller.Account, c.caller.Region, routeCustom, physical}, &id)
	if err != nil {
		return CustomResourceResponse{}, err
	}
	if !found {
		return c.failed(physical, "there is no %s with this PhysicalResourceId", c.event.ResourceType), nil
	}
	gone, err := c.handlerGone()
	if err != nil || gone {
		return c.failed(physical, "the function that ServiceToken names does not exist"), err
	}
	row := c.row(physical)
	row.id = id
	if err := c.tx.exec(`UPDATE resources SET type = ?, model = ? WHERE id = ?`, row.typeName, encode(row.model), row.id); err != nil {
		return CustomResourceResponse{}, err
	}
	return c.success(physical), nil
}

// delete handles a Delete request for a custom resource. It succeeds if the resource does not exist, as a real handler must.
func (c *customCall) delete() (CustomResourceResponse, error) {
	physical := c.event.PhysicalResourceID
	old, found, err := find(c.tx, c.caller, c.event.ResourceType, physical)
	if err != nil || !found {
		return CustomResourceResponse{Status: statusSuccess, PhysicalResourceID: physical}, err
	}
	gone, err := c.handlerGone()
	if err != nil || gone {
		return c.failed(physical, "the function that ServiceToken names does not exist"), err
	}
	return CustomResourceResponse{Status: statusSuccess, PhysicalResourceID: physical}, drop(c.tx, old.id)
}

// success returns a SUCCESS response for a custom resource, with a made-up value for each attribute that the template reads. The values
// stay the same for the life of the resource.
func (c *customCall) success(physical string) CustomResourceResponse {
	data := map[string]any{}
	for _, name := range c.event.WantAttributes {
		data[name] = madeup.From(physical, name)
	}
	maps.Copy(data, c.importedValues())
	return CustomResourceResponse{Status: statusSuccess, PhysicalResourceID: physical, Data: data}
}
