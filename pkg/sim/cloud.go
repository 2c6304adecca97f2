package sim

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run"
)

// cloud is one region of a simulated account: what exists, and the requests that have been made. It is only changed by the
// goroutine that the scheduler has released.
type cloud struct {
	w        *world
	env      environment
	live     map[string]*thing // by type and physical id
	names    map[string]string // type and name to type and physical id
	requests map[string]*request
	tokens   map[string]*request // by API and client token
	failed   map[string]bool     // the handler of a resource has failed, by API and client token
	serial   int
	// mutations counts what has changed anything.
	mutations int
	// freed is when a name was, by type and name.
	freed map[string]time.Time
	// slow is the share of requests that take a while; strict: what is referred to can't be deleted.
	slow         float64
	strict       bool
	refusedSince map[string]time.Time
}

// thing is a live resource.
type thing struct {
	typ, id, name string
	props         map[string]any
	token         string
	made          time.Time
	// owner is "stack/logicalId", read from the properties.
	owner string
	// madeBy is the deployment that has created it.
	madeBy string
	// stackID is the StackId with which a custom resource was created.
	stackID string
	// remnant is true if its create has failed, so that it has never worked.
	remnant bool
	// foreign: another tool has made it.
	foreign bool
}

// request is one asynchronous request.
type request struct {
	token, operation, typ, id, body string
	at, ready                       time.Time
	code, message                   string
}

func newCloud(w *world, env environment) *cloud {
	return &cloud{
		w: w, env: env, live: map[string]*thing{}, names: map[string]string{}, requests: map[string]*request{},
		tokens: map[string]*request{}, failed: map[string]bool{}, refusedSince: map[string]time.Time{}, freed: map[string]time.Time{},
	}
}

// kind describes a resource type of the simulation.
type kind struct {
	name string
	// text is the property that holds what a resource refers to; fixed the one that can't be changed in place.
	text, fixed string
	// secret is the property that can have a secret, if there is one.
	secret string
	// named: the name, in named, is unique.
	named string
	route provider.Route
	// attribute is what Fn::GetAtt reads.
	attribute string
	// Unnamed resources can be retained: nothing collides with them.
	custom bool
}

var kinds = []kind{
	{name: "AWS::SNS::Topic", text: "DisplayName", fixed: "TopicName", named: "TopicName", attribute: "TopicName", secret: "KmsMasterKeyId"},
	{name: "AWS::SQS::Queue", text: "Tags", fixed: "FifoQueue", named: "QueueName", attribute: "Arn", secret: "KmsMasterKeyId"},
	{name: "AWS::EC2::InternetGateway", text: "Tags", attribute: "InternetGatewayId"},
	{name: "AWS::ApiGateway::ApiKey", text: "Description", fixed: "Value", attribute: "APIKeyId", secret: "CustomerId"},
	{name: "AWS::EC2::DHCPOptions", text: "Tags", fixed: "DomainName", attribute: "DhcpOptionsId"},
	{name: "AWS::SSM::Parameter", text: "Value", fixed: "Name", named: "Name", route: provider.RouteSDK, attribute: "Type", secret: "Description"},
	{name: "AWS::IAM::Policy", text: "PolicyDocument", route: provider.RouteSDK, attribute: "Id"},
	{name: "Custom::Thing", text: "In", route: provider.RouteSDK, attribute: "Out", secret: "Password", custom: true},
}

func kindOf(typ string) kind {
	for _, k := range kinds {
		if k.name == typ {
			return k
		}
	}
	return kind{name: typ}
}

// textOf is what a resource's properties say of who it is and what it refers to.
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

// ownerOf reads "stack/logicalId" from a text.
func ownerOf(text string) string {
	owner, _, _ := strings.Cut(text, " ")
	return owner
}

// isBad: the service refuses it, whatever happens.
func isBad(props map[string]any, typ string) bool { return strings.Contains(textOf(typ, props), "BAD") }

// make creates a resource. It fails when its name is taken.
func (c *cloud) make(ctx context.Context, typ string, props map[string]any, token string) (*thing, bool) {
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
	id := fmt.Sprintf("%s-%d", strings.ToLower(typ[strings.LastIndex(typ, ":")+1:]), c.serial)
	if name != "" {
		id = name
	}
	t := &thing{typ: typ, id: id, name: name, props: props, token: token, made: c.w.s.time(), owner: ownerOf(textOf(typ, props))}
	t.madeBy = deploymentOf(run.ActingOf(ctx).RunID)
	c.live[typ+" "+id] = t
	if name != "" {
		c.names[typ+" "+name] = typ + " " + id
	}
	return t, true
}

func (c *cloud) get(typ, id string) *thing { return c.live[typ+" "+id] }

func (c *cloud) change(ctx context.Context, t *thing, props map[string]any) {
	c.w.watchChange(ctx)
	c.checkImports(t.typ, props)
	c.checkSentSecret(t.typ, props)
	c.mutations++
	t.props = props
}

func (c *cloud) remove(ctx context.Context, t *thing) {
	c.w.watchChange(ctx)
	c.w.noteCleanup(t)
	if t.name != "" {
		c.freed[t.typ+" "+t.name] = c.w.s.time()
	}
	c.removeLocked(t)
}

func (c *cloud) removeLocked(t *thing) {
	c.mutations++
	delete(c.live, t.typ+" "+t.id)
	if t.name != "" {
		delete(c.names, t.typ+" "+t.name)
	}
}

// patience is how long something that is referred to can't be deleted: who refers to it is on its way out.
const patience = 45 * time.Second

// inUse reports whether a resource can't be deleted, because another one refers to it.
func (c *cloud) inUse(t *thing) bool {
	if !c.strict {
		return false
	}
	now := c.w.s.time()
	since, refused := c.refusedSince[t.typ+" "+t.id]
	if refused && now.Sub(since) > patience {
		return false
	}
	for _, other := range c.live {
		if other != t && strings.Contains(textOf(other.typ, other.props), t.id) {
			if !refused {
				c.refusedSince[t.typ+" "+t.id] = now
			}
			return true
		}
	}
	return false
}

// model is a resource as it is read.
func (t *thing) model() map[string]any {
	m := maps.Clone(t.props)
	if k := kindOf(t.typ); m[k.attribute] == nil && k.attribute != "" {
		m[k.attribute] = t.id
	}
	return m
}

// takes is how long a request takes.
func (c *cloud) takes(token string) time.Duration {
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
		panic(err) // properties are JSON
	}
	return string(body)
}
