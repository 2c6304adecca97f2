package physical

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// freeForm matches the properties whose values AWS only stores, such as tags, documents and environment variables.
var freeForm = lazy.Regexp(`(Tags|TagList|Description|Policy|Policies|Document|Environment|Variables|Substitutions)$|^(Value|SecretString)$`)

// lastNoun matches the last word of a type's name, such as the Group of AWS::RDS::DBSubnetGroup.
var lastNoun = lazy.Regexp(`[A-Z][a-z]+$|[A-Z]+$`)

// MayBeBlocked reports whether BlocksDelete can be true for a resource of a type.
func MayBeBlocked(typeName string) bool {
	return resourcetype.Of(typeName).Network.AttachesGateway || resourcetype.SoleBlocker(typeName) != "" ||
		slices.Contains(resourcetype.UndeletableInUse(), typeName)
}

// BlocksDelete reports whether AWS refuses to delete r while user exists, as it does for the subnet group of a database. It compares
// values and not dependencies, so the two may belong to different stacks.
func BlocksDelete(user, r *state.Resource) (blocks bool) {
	sole := resourcetype.SoleBlocker(r.ResourceType)
	switch {
	case sole != "" && sole != user.ResourceType:
		return false
	case !MayBeBlocked(r.ResourceType) || resourcetype.IsCustom(user.ResourceType):
		return false
	case resourcetype.Of(r.ResourceType).Network.AttachesGateway:
		return resourcetype.MapsPublicAddress(user.ResolvedProperties())
	}
	names := Names(r)
	var ids []string
	if resourcetype.ARNEndsWithID(r.ResourceType) {
		ids = strings.Split(r.PhysicalID, "|")
	}
	noun := lastNoun().FindString(r.ResourceType)
	jsonvalue.Walk(user.ResolvedProperties(), nil, func(path []string, leaf any) {
		text, _ := leaf.(string)
		if text == "" || slices.ContainsFunc(path, freeForm().MatchString) || NamesItself(user.ResourceType, path[0]) {
			return
		}
		// Resources of different types often have the same name, so a name counts only in a property that is meant for the type.
		unambiguous := isARN(text) || strings.Contains(strings.Join(path, "."), noun)
		blocks = blocks || slices.Contains(ids, text) || (unambiguous && slices.Contains(names, text))
	})
	return blocks
}

// MayBeNeeded reports whether Needs can be true for a resource of a type.
func MayBeNeeded(typeName string) bool { return IsSecret(typeName) || MayBeBlocked(typeName) }

// IsSecret reports whether a dynamic reference can read a value from a resource that the template could not give it again.
func IsSecret(typeName string) bool {
	facts := resourcetype.Of(typeName)
	return facts.ReadByName && !facts.ValueInTemplate
}

// Needs reports whether r has to stay as long as user does. Either user blocks its delete, or r is a secret to which user has a dynamic
// reference, such as the password of a database.
func Needs(user, r *state.Resource) bool {
	return BlocksDelete(user, r) || (IsSecret(r.ResourceType) && Resolves(user.Properties, Names(r)))
}
