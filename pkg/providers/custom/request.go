package custom

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strconv"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state/customresource"
)

// The request types (https://docs.aws.amazon.com/AWSCloudFormation/latest/UserGuide/crpg-ref-requesttypes.html).
const (
	requestCreate = "Create"
	requestUpdate = "Update"
	requestDelete = "Delete"
)

// payload builds the JSON request for a custom resource's handler. The request includes any secrets in the properties, so it must be sent
// only to the handler.
func payload(req provider.Request, requestType, url string) ([]byte, error) {
	e := event{
		RequestType: requestType, RequestID: RequestID(req.Token), ResponseURL: url,
		StackID: stackID(req), ResourceType: req.Type, LogicalResourceID: req.LogicalID,
	}
	props := properties(req, requestType)
	e.ServiceToken, _ = props[serviceToken].(string)
	e.ResourceProperties = texts(props).(map[string]any)
	if requestType != requestCreate {
		e.PhysicalResourceID = req.PhysicalID
	}
	if requestType == requestUpdate {
		e.OldResourceProperties = texts(req.Previous).(map[string]any)
	}
	body, err := format.Marshal(e)
	if err != nil {
		return nil, &provider.Error{Kind: provider.KindInvalid, Code: "InvalidProperties", Message: "the properties can't be written as JSON", Err: err}
	}
	return body, nil
}

// event is what a handler is sent (https://docs.aws.amazon.com/AWSCloudFormation/latest/UserGuide/crpg-ref-requests.html).
type event struct {
	RequestType           string         `json:"RequestType"`
	RequestID             string         `json:"RequestId"`
	ResponseURL           string         `json:"ResponseURL"`
	ServiceToken          string         `json:"ServiceToken"`
	StackID               string         `json:"StackId"`
	ResourceType          string         `json:"ResourceType"`
	LogicalResourceID     string         `json:"LogicalResourceId"`
	PhysicalResourceID    string         `json:"PhysicalResourceId,omitempty"`
	ResourceProperties    map[string]any `json:"ResourceProperties"`
	OldResourceProperties map[string]any `json:"OldResourceProperties,omitempty"`
}

// stackID returns the StackId of a request.
func stackID(req provider.Request) string {
	return cmp.Or(req.StackID, customresource.DerivedStackID(req.Account, req.Region, req.Stack))
}

// texts converts every scalar to a string, at any depth, as CloudFormation does in its requests to handlers. Nil properties
// become an empty object.
func texts(v any) any {
	switch v := v.(type) {
	case map[string]any:
		out := make(map[string]any, len(v))
		for k, field := range v {
			if field != nil {
				out[k] = texts(field)
			}
		}
		return out
	case []any:
		return collections.Map(v, texts)
	case string:
		return v
	case bool:
		return strconv.FormatBool(v)
	case json.Number:
		return v.String()
	case nil:
		return nil
	}
	return fmt.Sprint(v)
}
