package fakeaws

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// Item is a DynamoDB item whose attributes are strings and numbers.
type Item map[string]Attribute

// Attribute is the value of an attribute. Exactly one field is set.
type Attribute struct {
	S *string `json:",omitempty"`
	N *string `json:",omitempty"`
}

// String returns the value as text, or "" for an attribute that does not exist.
func (a Attribute) String() string { return *cmp.Or(a.S, a.N, new(string)) }

func (i Item) key() string { return i["pk"].String() + " " + i["sk"].String() }

type cancellationReason struct{ Code string }

// dynamoRequest is the body of a DynamoDB request, or one action (such as a Put) inside a TransactWriteItems request.
type dynamoRequest struct {
	Key, Item        Item
	IndexName        string
	ScanIndexForward *bool

	ConditionExpression, KeyConditionExpression, FilterExpression, UpdateExpression string

	ExpressionAttributeNames  map[string]string
	ExpressionAttributeValues Item

	RequestItems  map[string]struct{ Keys []Item }
	TransactItems []struct{ Put, Delete, ConditionCheck *dynamoRequest }
}

func (c *Contents) dynamoDB(operation string, in dynamoRequest) (any, *Error) {
	switch operation {
	case "GetItem":
		return map[string]Item{"Item": c.Items[in.key()]}, nil
	case "BatchGetItem":
		found := map[string][]Item{}
		for table, wanted := range in.RequestItems {
			for _, key := range wanted.Keys {
				if item, ok := c.Items[key.key()]; ok {
					found[table] = append(found[table], item)
				}
			}
		}
		return map[string]any{"Responses": found}, nil
	case "Query":
		return map[string]any{"Items": c.query(in)}, nil
	case "PutItem", "UpdateItem":
		old := c.Items[in.key()]
		if !in.condition(in.ConditionExpression).matches(old) {
			return nil, &Error{Code: "ConditionalCheckFailedException", Item: old}
		}
		c.Items[in.key()] = in.updated(old)
		return map[string]Item{"Attributes": old}, nil
	case "TransactWriteItems":
		return struct{}{}, c.transact(in)
	}
	return nil, NotImplemented(operation)
}

// query returns all matching items in a single page. It sorts the results of an index query by the attribute "created", which is the sort
// key of both of the run log's indexes.
func (c *Contents) query(in dynamoRequest) []Item {
	key := in.condition(in.KeyConditionExpression)
	filter := in.condition(in.FilterExpression)
	var items []Item
	for _, item := range c.Items {
		if key.matches(item) && filter.matches(item) {
			items = append(items, item)
		}
	}
	sortKey := "sk"
	if in.IndexName != "" {
		sortKey = "created"
	}
	slices.SortFunc(items, func(a, b Item) int { return strings.Compare(a[sortKey].String(), b[sortKey].String()) })
	if in.ScanIndexForward != nil && !*in.ScanIndexForward {
		slices.Reverse(items)
	}
	return items
}

func (c *Contents) transact(in dynamoRequest) *Error {
	var reasons []cancellationReason
	cancelled := false
	for _, t := range in.TransactItems {
		reason := "None"
		if action := cmp.Or(t.Put, t.Delete, t.ConditionCheck); !action.condition(action.ConditionExpression).matches(c.Items[action.key()]) {
			reason = "ConditionalCheckFailed"
			cancelled = true
		}
		reasons = append(reasons, cancellationReason{reason})
	}
	if cancelled {
		return &Error{Code: "TransactionCanceledException", CancellationReasons: reasons}
	}
	for _, t := range in.TransactItems {
		switch {
		case t.Put != nil:
			c.Items[t.Put.key()] = t.Put.Item
		case t.Delete != nil:
			delete(c.Items, t.Delete.key())
		}
	}
	return nil
}

func (in *dynamoRequest) key() string {
	if in.Item != nil {
		return in.Item.key()
	}
	return in.Key.key()
}

func (in *dynamoRequest) name(word string) string {
	return cmp.Or(in.ExpressionAttributeNames[word], word)
}

// updated returns the item after a put, or after an update of the form "SET name = :value".
func (in *dynamoRequest) updated(old Item) Item {
	if in.Item != nil {
		return in.Item
	}
	words := strings.Fields(in.UpdateExpression)
	if len(words) != 4 || words[0] != "SET" {
		panic("fakeaws: the update expression is not implemented: " + in.UpdateExpression)
	}
	item := maps.Clone(old)
	item[in.name(words[1])] = in.ExpressionAttributeValues[words[3]]
	return item
}

// condition is a list of comparisons that must all hold.
type condition []func(Item) bool

func (c condition) matches(item Item) bool {
	for _, holds := range c {
		if !holds(item) {
			return false
		}
	}
	return true
}

// condition parses comparisons that are joined with AND. It panics on any other expression, so that a test cannot pass by accident.
func (in *dynamoRequest) condition(expression string) condition {
	value := func(word string) string { return in.ExpressionAttributeValues[word].String() }
	words := strings.FieldsFunc(expression, func(r rune) bool { return r == ' ' || r == '(' || r == ')' })
	var parsed condition
	for len(words) > 0 {
		length := 1
		switch {
		case words[0] == "AND":
		case words[0] == "attribute_exists", words[0] == "attribute_not_exists":
			name := in.name(words[1])
			want := words[0] == "attribute_exists"
			parsed = append(parsed, func(item Item) bool {
				_, exists := item[name]
				return exists == want
			})
			length = 2
		case len(words) >= 3 && words[1] == "=":
			name := in.name(words[0])
			want := value(words[2])
			parsed = append(parsed, func(item Item) bool {
				got, exists := item[name]
				return exists && got.String() == want
			})
			length = 3
		case len(words) >= 5 && words[1] == "BETWEEN":
			name := in.name(words[0])
			low := value(words[2])
			high := value(words[4])
			parsed = append(parsed, func(item Item) bool {
				got := item[name].String()
				return low <= got && got <= high
			})
			length = 5
		default:
			panic("fakeaws: the condition is not implemented: " + expression)
		}
		words = words[length:]
	}
	return parsed
}
