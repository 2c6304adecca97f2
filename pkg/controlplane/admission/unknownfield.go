package admission

import (
	"cmp"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// fieldSynonyms maps the words that people write for the times of a freeze to the policy's keys.
var fieldSynonyms = map[string]string{"to": "until", "end": "until", "expires": "until", "start": "from", "begin": "from", "since": "from"}

// decodePolicy decodes a policy file. The error for an unknown field has its position, and the field that was probably meant.
func decodePolicy(body []byte) (p Policy, err error) {
	text, err := toStandardJSON(body)
	if err != nil {
		return p, err
	}

	if err := decodeStrict(text, &p); err != nil {
		return p, cmp.Or(input.UnknownField[Policy](body, closestField), err)
	}
	return p, nil
}

func closestField(key string, known []string) string {
	key = strings.ToLower(key)
	if meant := fieldSynonyms[key]; slices.Contains(known, meant) {
		return meant
	}
	return template.Closest(key, known)
}
