package sim

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// cloud is one region of a simulated account, with its resources and requests. Only the goroutine that the scheduler is currently running
// may modify a cloud.
type cloud struct {
	w    *world
	env  environment
	live map[string]*liveResource // the existing resources, keyed by type and physical ID
	// names maps a resource's type and name to the resource's key in live.
	names    map[string]string
	requests map[string]*cloudRequest
	tokens   map[string]*cloudRequest // the requests received so far, keyed by API and client token
	failed   map[string]bool          // requests whose resource handler has failed, keyed by API and client token
	serial   int
	// mutations counts the creates, updates and deletes.
	mutations int
	// freed records when each resource name stopped being in use. It is keyed by resource type and name.
	freed map[string]time.Time
	// slow is the fraction of requests that complete asynchronously.
	slow float64
	// strict is true if a resource can't be deleted while another resource refers to it.
	strict        bool
	rejectedSince map[string]time.Time
	stacks        *temporaryStacks
	// deadEnd is true if Cloud Control rejects every update until the faults stop.
	deadEnd bool
}

// liveResource is a resource that exists in a simulated account.
type liveResource struct {
	typ, id, name string
	props         map[string]any
	token         string
	createdAt     time.Time
	// owner identifies the template resource that this resource belongs to, as "stack/logicalId". It is parsed from the resource's properties.
	owner string
	// createdBy is the deployment that created the resource.
	createdBy string
	// stackID is the StackId with which a custom resource was created.
	stackID string
	// remnant is true if a failed create left the resource behind. Such a resource has never worked.
	remnant bool
	// foreign is true if another tool created the resource.
	foreign bool
	// health is set for a workload.
	health health
}

// cloudRequest is one create, update or delete that the fake AWS has accepted, and that may complete later.
type cloudRequest struct {
	token, operation, typ, id, body string
	at, ready                       time.Time
	code, message                   string
}

func newCloud(w *world, env environment) *cloud {
	return &cloud{
		stacks: newTemporaryStacks(),
		w:      w, env: env, live: map[string]*liveResource{}, names: map[string]string{}, requests: map[string]*cloudRequest{},
		tokens: map[string]*cloudRequest{}, failed: map[string]bool{}, rejectedSince: map[string]time.Time{}, freed: map[string]time.Time{},
	}
}

// kind describes a resource type of the simulation.
type kind struct {
	name string
	// text is the name of the string property in which the simulation stores a resource's references to other resources. createOnly is the
	// name of a property whose change replaces the resource.
	text, createOnly string
	// secret is the name of the property that can hold a secret, or "" if the type has no such property.
	secret string
	// named is the name of the property that holds the resource's unique name, or "" if the resource type has none. Generated templates
	// retain only resources without such a name, because a retained resource could otherwise block a new one with the same name.
	named string
	route provider.Route
	// attribute is the name of the attribute that templates read with Fn::GetAtt.
	attribute string
	// custom is true for a custom resource.
	custom bool
}

var kinds = []kind{
	{name: "AWS::SNS::Topic", text: "DisplayName", createOnly: "TopicName", named: "TopicName", attribute: "TopicName", secret: "KmsMasterKeyId"},
	{name: "AWS::SQS::Queue", text: "Tags", createOnly: "FifoQueue", named: "QueueName", attribute: "Arn", secret: "KmsMasterKeyId"},
	{name: "AWS::EC2::InternetGateway", text: "Tags", attribute: "InternetGatewayId"},
	{name: "AWS::ApiGateway::ApiKey", text: "Description", createOnly: "Value", attribute: "APIKeyId", secret: "CustomerId"},
	{name: "AWS::EC2::DHCPOptions", text: "Tags", createOnly: "DomainName", attribute: "DhcpOptionsId"},
	{name: "AWS::SSM::Parameter", text: "Value", createOnly: "Name", named: "Name", route: provider.RouteSDK, attribute: "Type", secret: "Description"},
	{name: "AWS::IAM::Policy", text: "PolicyDocument", route: provider.RouteSDK, attribute: "Id"},
	{name: "Custom::Thing", text: "In", route: provider.RouteSDK, attribute: "Out", secret: "Password", custom: true},
}

func kindOf(typ string) kind {
	for _, list := range [][]kind{kinds, workloadKinds, {definitionKind}} {
		for _, k := range list {
			if k.name == typ {
				return k
			}
		}
	}
	return kind{name: typ}
}

// textOf returns the string that the simulation puts into one property of every resource. The string holds the resource's "stack/logicalId"
// and its references to other resources. Which property holds it depends on the resource type.
func textOf(typ string, props map[string]any) string {
	switch v := props[kindOf(typ).text].(type) {
	case string:
		return v
	case []any:
		if len(v) > 0 {
			tag, _ := v[0].(map[string]any)
			text, _ := tag["Value"].(string)
			return text
		}
	case map[string]any:
		text, _ := v["Text"].(string)
		return text
	}
	return ""
}

// ownerOf extracts "stack/logicalId" from a string that textOf returned.
func ownerOf(text string) string {
	owner, _, _ := strings.Cut(text, " ")
	return owner
}

// isBad reports whether the service always rejects these properties.
func isBad(props map[string]any, typ string) bool { return strings.Contains(textOf(typ, props), "BAD") }

// create creates a resource. It fails when its name is taken.
func (c *cloud) create(ctx context.Context, typ string, props map[string]any, token string) (*liveResource, bool) {
	name := ""
	if n := kindOf(typ).named; n != "" {
		name, _ = props[n].(string)
		if _, taken := c.names[typ+" "+name]; taken {
			return nil, false
		}
	}
	c.checkImports(typ, props)
	c.checkSentSecret(typ, props)
	c.w.watchChange(ctx)
	c.serial++
	c.mutations++
	// With a plain "1", the provider would take the ID for a name with a counter, and not for a generated one.
	id := fmt.Sprintf("%s-0%d", strings.ToLower(typ[strings.LastIndex(typ, ":")+1:]), c.serial)
	if name != "" {
		id = name
	}
	t := &liveResource{typ: typ, id: id, name: name, props: props, token: token, createdAt: c.w.s.time(), owner: ownerOf(textOf(typ, props))}
	t.createdBy = deploymentOf(acting.Of(ctx).RunID)
	c.live[typ+" "+id] = t
	if name != "" {
		c.names[typ+" "+name] = typ + " " + id
	}
	return t, true
}

func (c *cloud) get(typ, id string) *liveResource { return c.live[typ+" "+id] }

func (c *cloud) change(ctx context.Context, t *liveResource, props map[string]any) {
	c.w.watchChange(ctx)
	c.w.watchExisting(ctx, t)
	c.checkImports(t.typ, props)
	c.checkSentSecret(t.typ, props)
	c.mutations++
	t.props = props
}

func (c *cloud) remove(ctx context.Context, t *liveResource) {
	c.w.watchChange(ctx)
	c.w.watchExisting(ctx, t)
	c.w.noteCleanup(t)
	if t.name != "" {
		c.freed[t.typ+" "+t.name] = c.w.s.time()
	}
	c.removeLocked(t)
}

func (c *cloud) removeLocked(t *liveResource) {
	c.mutations++
	delete(c.live, t.typ+" "+t.id)
	if t.name != "" {
		delete(c.names, t.typ+" "+t.name)
	}
}

// inUseTimeout is how long a reference blocks the deletion of a resource, counted from the first rejected delete. After that, the
// simulation assumes that the referring resource is also being deleted, and allows the deletion.
const inUseTimeout = 45 * time.Second

// inUse reports whether a resource can't be deleted, because another one refers to it.
func (c *cloud) inUse(t *liveResource) bool {
	if !c.strict {
		return false
	}
	now := c.w.s.time()
	since, refused := c.rejectedSince[t.typ+" "+t.id]
	if refused && now.Sub(since) > inUseTimeout {
		return false
	}
	for _, other := range c.live {
		if other != t && strings.Contains(textOf(other.typ, other.props), t.id) {
			if !refused {
				c.rejectedSince[t.typ+" "+t.id] = now
			}
			return true
		}
	}
	return false
}

// model returns the resource's properties and attribute, as a read returns them.
func (t *liveResource) model() map[string]any {
	m := maps.Clone(t.props)
	if k := kindOf(t.typ); m[k.attribute] == nil && k.attribute != "" {
		m[k.attribute] = t.id
	}
	return m
}

// durationOf returns the simulated duration of a request.
func (c *cloud) durationOf(token string) time.Duration {
	h := hashed(c.w.seed, "takes", token)
	u := float64(h>>11) / (1 << 53)
	switch {
	case u > c.slow:
		return 0
	case u > c.slow*0.1:
		return time.Duration(1+h%20) * time.Second
	}
	return time.Duration(60+h%800) * time.Second
}

func encodeJSON(v any) string {
	body, err := json.Marshal(v)
	if err != nil {
		panic(err) // can't happen: properties are always valid JSON
	}
	return string(body)
}
