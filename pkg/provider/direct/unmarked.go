package direct

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/internal/util/lazy"
	"github.com/slipway-cdk/slipway/pkg/provider"
)

// tagging are the actions with which services allow tags, as their refusals name them.
// https://docs.aws.amazon.com/service-authorization/latest/reference/reference_policies_actions-resources-contextkeys.html
var tagging = lazy.Regexp(`\b[a-z0-9-]+:(?:Tag[A-Z][A-Za-z]*|AddTags[A-Za-z]*|CreateTags|CreateOrUpdateTags|PutBucketTagging)\b`)

// taggingAction is the action on tags that a refusal names, "" when it is about something else.
func taggingAction(failure *provider.Error) string { return tagging().FindString(failure.Message) }

// untaggable decides about a create that was denied for its tags. The mark alone can be left out, where what was made is known by its name or
// by a token as well; the template's tags can't.
func (m *machine[C]) untaggable(c *Call[C], pos *position, failure *provider.Error) error {
	why := ""
	switch {
	case len(TagsOf(c.Properties[tagProperty(c.Type)])) > 0:
		why = "the template, or the stack, gives it tags"
	case m.kind.Identity == ByMark || m.kind.NeedsMark:
		why = "Slipway knows its own by a tag"
	case pos.Unmarked:
		return failure
	default:
		pos.Phase = phaseUnmark
		return nil
	}
	refused := *failure
	refused.Message = fmt.Sprintf("%s: the role that creates a %s needs %s, because %s", strings.TrimRight(failure.Message, ". "), c.Type, taggingAction(failure), why)
	return &refused
}

// unmark looks whether the name is free, as long as a mark could still tell: what has the name after a create without one is this operation's.
// The wait makes that known to whoever goes on after a crash.
func (m *machine[C]) unmark(ctx context.Context, c *Call[C], pos *position) (time.Duration, error) {
	if m.kind.Find != nil {
		switch found, err := m.kind.Find(ctx, c); {
		case err != nil && !provider.IsNotFound(m.errors.wrap(err)):
			return 0, err
		case found.ID != "" && m.ours(c, found):
			pos.made(found.ID)
			return 0, nil
		case found.ID != "":
			return 0, &provider.Error{Kind: provider.KindAlreadyExists, Code: "AlreadyExists", Message: fmt.Sprintf("the name is taken by another %s", c.Type)}
		}
	}
	pos.Phase, pos.Unmarked = phaseCreate, true
	return time.Second, nil
}
