package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"time"
)

// conflicts simulates DynamoDB's transaction conflicts. DynamoDB cancels a transaction if another transaction is using one of the same
// items, even if both only check a condition. The model assumes that a transaction holds its items for half of its latency.
type conflicts struct {
	mu sync.Mutex
	// until maps each item to the time at which it becomes free again.
	until map[string]time.Time
}

// cancel returns a cancellation response if a transaction conflicts with another transaction. Otherwise it reserves the transaction's
// items for the given duration, and returns nil.
func (c *conflicts) cancel(body []byte, held time.Duration) *http.Response {
	var in dynamoRequest
	_ = json.Unmarshal(body, &in) // The error is ignored here, because the fake AWS rejects invalid requests.
	c.mu.Lock()
	defer c.mu.Unlock()
	const conflict = `{"Code":"TransactionConflict"}`
	var keys, reasons []string
	for _, actions := range in.TransactItems {
		for _, action := range actions {
			reason := `{"Code":"None"}`
			if time.Now().Before(c.until[action.keys()]) {
				reason = conflict
			}
			keys = append(keys, action.keys())
			reasons = append(reasons, reason)
		}
	}
	if !slices.Contains(reasons, conflict) {
		for _, key := range keys {
			c.until[key] = time.Now().Add(held)
		}
		return nil
	}
	response := httptest.NewRecorder()
	response.WriteHeader(http.StatusBadRequest)
	fmt.Fprintf(response, `{"__type":"TransactionCanceledException","CancellationReasons":[%s]}`, strings.Join(reasons, ","))
	return response.Result()
}
