package notify

import (
	"encoding/json"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sns/types"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// The kinds of message. Users' filter policies and rules have these values.
const (
	kindApproval = "approval-requested"
	kindFailure  = "run-failed"
	kindDrift    = "drift-detected"
	kindRollout  = "rollout-finished"
	kindRevert   = "revert-finished"
	kindFreeze   = "freeze-changed"
	kindPreview  = "preview-expiring"
)

const (
	// maxPayload is the limit of SNS for a message with its attributes, and that of EventBridge for an event, less room for the envelope.
	maxPayload = 255 << 10
	// maxAttribute limits the bytes of a list of names. It has room for 500 stacks with the longest possible names.
	maxAttribute = 64 << 10
	// maxChatText is the limit of a custom notification's description, which is 8,000 characters, less room for the markup
	// (https://docs.aws.amazon.com/chatbot/latest/adminguide/custom-notifs.html).
	maxChatText = 7900
	// chatTail is how much of the end of a shortened text is kept. The end has the command to run.
	chatTail = 1000
)

// attributes say what a message is about, so that a subscription or a rule can select the messages of one team.
type attributes struct {
	Kind     string   `json:"kind,omitempty"`
	Accounts []string `json:"accounts,omitempty"`
	Stacks   []string `json:"stacks,omitempty"`
}

// about returns the attributes of a message. A nested stack counts as its outermost stack, as in the admission policy.
func about(kind string, stacks []addrs.StackRef) attributes {
	return attributes{
		Kind:     kind,
		Accounts: distinct(collections.Map(stacks, func(s addrs.StackRef) string { return s.Account })),
		Stacks:   distinct(collections.Map(stacks, func(s addrs.StackRef) string { return state.OutermostStack(s.Name) })),
	}
}

// distinct sorts names, and returns as many different ones as an attribute has room for.
func distinct(names []string) (kept []string) {
	size := 0
	for _, name := range collections.SortUnique(collections.Map(names, state.Printable)) {
		quoted, _ := json.Marshal(name) // encoding a string can't fail
		if name != "" && size+len(quoted) < maxAttribute {
			kept = append(kept, name)
			size += len(quoted) + len(",")
		}
	}
	return kept
}

// forSNS returns the message attributes. It leaves out the empty ones, which SNS rejects.
func (a attributes) forSNS() map[string]types.MessageAttributeValue {
	out := map[string]types.MessageAttributeValue{}
	if a.Kind != "" { // A message that release 0.6.0 has stored has no attributes.
		out["kind"] = types.MessageAttributeValue{DataType: aws.String("String"), StringValue: &a.Kind}
	}
	for name, list := range map[string][]string{"accounts": a.Accounts, "stacks": a.Stacks} {
		if len(list) > 0 {
			array, _ := json.Marshal(list) // encoding strings can't fail
			out[name] = types.MessageAttributeValue{DataType: aws.String("String.Array"), StringValue: aws.String(string(array))}
		}
	}
	return out
}

// chatMessage is a custom notification of Amazon Q Developer in chat applications, which relays it to Slack or Microsoft Teams. The event
// has it ready to send, because an input transformer does not escape the quotes and line breaks of a text.
type chatMessage struct {
	Version string      `json:"version"`
	Source  string      `json:"source"`
	Content chatContent `json:"content"`
}

type chatContent struct {
	TextType    string `json:"textType"`
	Title       string `json:"title"`
	Description string `json:"description"`
}

// forChat puts the text into a code block. A caller's text can neither end that block nor become a link or a mention.
func (m message) forChat() chatMessage {
	inert := strings.NewReplacer("`", "'", "<", "(", ">", ")", "[", "(", "]", ")")
	text := []rune(inert.Replace(m.Text))
	description := string(text)
	if len(text) > maxChatText {
		description = string(text[:maxChatText-chatTail]) + "\n…\n" + string(text[len(text)-chatTail:])
	}
	return chatMessage{Version: "1.0", Source: "custom", Content: chatContent{
		TextType: "client-markdown", Title: inert.Replace(m.Subject), Description: "```\n" + description + "```",
	}}
}

// encodeDetail returns the detail of an event. If the event has a message, the detail has it under the key "notification", unless
// EventBridge would then reject the event for its size.
func encodeDetail(detail any, what notification) ([]byte, error) {
	plain, err := format.Marshal(detail)
	if err != nil || what.Text == "" {
		return plain, err
	}
	var fields map[string]any
	if err := format.Unmarshal(plain, &fields); err != nil {
		return nil, err
	}
	fields["notification"] = struct {
		attributes
		message
		Chat chatMessage `json:"chat"`
	}{what.attributes, what.message, what.forChat()}
	whole, err := format.Marshal(fields)
	if len(whole) > maxPayload {
		return plain, nil
	}
	return whole, err
}
