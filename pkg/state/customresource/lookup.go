package customresource

// These name handles that no provider has returned. A poll with one of them only looks for the handler's stored response to the Update or
// Delete with the request's idempotency token. It never invokes the handler, and is not done while there is no response. A provider that
// stores no responses rejects them like any other unknown handle.
const (
	UpdateLookup = "update-response"
	DeleteLookup = "delete-response"
)
