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

// conflicts models that DynamoDB cancels a transaction while another one has one of its items, even if both only check a condition.
// It assumes that a transaction has its items for half of its latency.
type conflicts struct {
	mu sync.Mutex
	// until says when each item is free again.
	until map[string]time.Time
}

// cancel returns the response to a transaction that meets another one. Otherwise it takes the items for a time, and returns nil.
func (c *conflicts) cancel(body []byte, held time.Duration) *http.Response {
	var in dynamoRequest
	_ = json.Unmarshal(body, &in) // The cloud rejects a request that is not valid.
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
