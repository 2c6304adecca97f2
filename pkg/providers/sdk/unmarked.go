package sdk

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// tagging matches the IAM actions for tagging in an access denied message.
// https://docs.aws.amazon.com/service-authorization/latest/reference/reference_policies_actions-resources-contextkeys.html
var tagging = lazy.Regexp(`\b[a-z0-9-]+:(?:Tag[A-Z][A-Za-z]*|AddTags[A-Za-z]*|CreateTags|CreateOrUpdateTags|PutBucketTagging)\b`)

// taggingAction returns the IAM tagging action mentioned in an error, or "".
func taggingAction(failure *provider.Error) string { return tagging().FindString(failure.Message) }

// untaggable handles a create that failed because the caller may not set tags. Slipway normally adds one tag of its own, which identifies
// the operation. If that is the only tag, the create is retried without it, provided that a name or a client token can identify the
// resource. The template's tags are never omitted.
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

// unmark prepares a create without the tag by which Slipway recognizes its own resources. It checks that the name is unused, so any
// resource that has the name afterwards belongs to this operation. It then returns a delay. The engine saves its progress before every
// delay, so the check is on record before the create is sent.
func (m *machine[C]) unmark(ctx context.Context, c *Call[C], pos *position) (time.Duration, error) {
	if m.kind.Find != nil {
		switch found, err := m.kind.Find(ctx, c); {
		case err != nil && !provider.IsNotFound(m.errors.wrap(err)):
			return 0, err
		case found.ID != "" && m.ours(c, found):
			pos.created(found.ID)
			return 0, nil
		case found.ID != "":
			return 0, &provider.Error{Kind: provider.KindAlreadyExists, Code: "AlreadyExists", Message: fmt.Sprintf("the name is taken by another %s", c.Type)}
		}
	}
	pos.Phase = phaseCreate
	pos.Unmarked = true
	return time.Second, nil
}
