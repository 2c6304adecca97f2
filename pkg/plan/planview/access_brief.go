package planview

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// This file writes the changes of access once and briefly. It hides nothing that is gained, and only sums up what a deleted role loses.

// briefAccess folds the changes of access of a stack.
func (d describer) briefAccess(list []Access) []Access {
	list = collections.Map(d.withKept(list), d.withOwnKey)
	if !d.FullValues {
		list = d.withDeletedRoles(list)
	}
	list = d.withSharedSources(foldAccess(d.withNewRoles(list)))
	for i, a := range list {
		list[i].Who = collections.Map(a.Who, plainName)
		list[i].On = plainResources(collections.Map(a.On, d.Names.ARN), a.Actions)
		list[i].Actions = withSharedPrefixes(a.Actions)
	}
	return list
}

// withOwnKey names the key in a statement of its own policy, where the resource "*" means that key alone.
func (d describer) withOwnKey(a Access) Access {
	if resourcetype.IsEncryptionKey(a.Type) && slices.Equal(a.On, []string{"*"}) {
		a.On = []string{"${" + d.name(a.LogicalID) + "}"}
	}
	return a
}

// reference matches a term that begins with a reference to a resource or its ARN. The groups are the resource and the rest of the term.
var reference = lazy.Regexp(`^\$\{([^{},]+?)(?:\.\w*Arn)?\}(.*)$`)

// replacedIn returns the name of the replaced resource that a term refers to, or "".
func (d describer) replacedIn(term string) string {
	m := reference().FindStringSubmatch(term)
	if m == nil || strings.Contains(m[2], "${") || (!d.replaced[m[1]] && !d.replaced[d.Names.Whole(d.stack, m[1])]) {
		return ""
	}
	return m[1]
}

// withKept turns the gains that only follow a replacement into kept access, and drops the losses on the old resources.
func (d describer) withKept(list []Access) []Access {
	// Within a stack, the diff says what is kept. For a resource of another stack, it has a loss on the old ARN beside the gain.
	grant := func(a Access, term string) string { return fmt.Sprintf("%q %q %q %q", a.Who, a.Actions, a.If, term) }
	lost := map[string]bool{}
	for _, a := range list {
		if a.Kind == Lost {
			for _, term := range a.On {
				lost[grant(a, d.Names.ARN(term))] = a.Note == ""
			}
		}
	}
	regained := map[string]bool{}
	var rest, kept []Access
	for _, a := range list {
		var names []string
		on := slices.DeleteFunc(slices.Clone(a.On), func(term string) bool {
			name := d.replacedIn(term)
			newHolder := slices.ContainsFunc(a.Who, func(who string) bool { return d.replacedIn(who) != "" })
			switch {
			case a.Kind == Lost: // The gains come first.
				return regained[grant(a, d.Names.ARN(term))]
			case a.Kind != Gained || a.Note != "" || name == "" || newHolder:
				return false
			case !lost[grant(a, term)] && !slices.Contains(a.Kept, term):
				return false
			}
			regained[grant(a, term)] = true
			names = append(names, name)
			return true
		})
		if len(names) > 0 {
			change := diff.AccessChange{LogicalID: a.LogicalID, Type: a.Type, Who: a.Who, Actions: collections.SortUnique(names)}
			kept = append(kept, Access{AccessChange: change, Kind: Kept, Resources: a.Resources})
		}
		if len(on) > 0 || len(a.On) == 0 {
			a.On = on
			rest = append(rest, a)
		}
	}
	return append(rest, kept...)
}

// awsPolicy matches the action of an attached AWS managed policy. The group is the policy's name.
var awsPolicy = lazy.Regexp(`^policy arn:[\w-]+:iam::aws:policy/(?:[\w-]+/)*([\w+=.@-]+)$`)

// withNewRoles gives one change to each new role's trust in services and its managed policies.
func (d describer) withNewRoles(list []Access) (joined []Access) {
	const service = "Service: "
	roles := map[string]int{}
	isPlain := func(a Access) bool {
		return a.Kind == Gained && a.If == "" && a.Note == "" && d.byID[a.LogicalID].Action == diff.ActionCreate
	}
	for _, a := range list {
		own := []string{"${" + d.name(a.LogicalID) + "}"}
		onlyServices := !slices.ContainsFunc(a.Who, func(who string) bool { return !strings.HasPrefix(who, service) })
		onlyPolicies := !slices.ContainsFunc(a.Actions, func(action string) bool { return !strings.HasPrefix(action, "policy ") })
		role, trusted := roles[a.LogicalID]
		switch {
		case isPlain(a) && onlyServices && slices.Equal(a.Actions, []string{"sts:AssumeRole"}) && slices.Equal(a.On, own):
			roles[a.LogicalID] = len(joined)
			a.Kind = NewRole
			a.Actions = collections.Map(a.Who, func(who string) string { return strings.TrimPrefix(who, service) })
			a.Who = own
			a.On = nil
		case isPlain(a) && trusted && onlyPolicies && slices.Equal(a.Who, own) && len(a.On) == 0:
			for _, policy := range a.Actions {
				joined[role].Actions = append(joined[role].Actions, "with "+awsPolicy().ReplaceAllString(policy, "AWS policy $1"))
			}
			joined[role].Resources = append(joined[role].Resources, a.Resources...)
			continue
		}
		joined = append(joined, a)
	}
	return joined
}

// withDeletedRoles replaces the losses of the roles that the plan deletes, and the loss of their trust, with one change.
func (d describer) withDeletedRoles(list []Access) (rest []Access) {
	deleted := map[string]bool{}
	for id, c := range d.byID {
		if c.Action == diff.ActionDelete && !c.Retain && !c.Speculative && c.Leftover == "" && resourcetype.Of(c.Type).Access.IsRole {
			deleted[d.name(id)] = true
		}
	}
	isDeleted := func(term string) bool { return plainName(term) != term && deleted[plainName(term)] }

	all := Access{Kind: DeletedRole}
	for _, a := range list {
		if a.Kind != Lost {
			rest = append(rest, a)
			continue
		}

		others := slices.DeleteFunc(slices.Clone(a.Who), isDeleted)
		roles := slices.DeleteFunc(slices.Clone(a.Who), func(who string) bool { return !isDeleted(who) })
		if role := d.name(a.LogicalID); deleted[role] && slices.Equal(a.On, []string{"${" + role + "}"}) { // This is the role's trust policy.
			others = nil
			roles = a.On
		}
		all.Who = append(all.Who, collections.Map(roles, plainName)...)
		if len(others) > 0 {
			a.Who = others
			rest = append(rest, a)
		} else {
			all.Resources = append(all.Resources, a.Resources...)
		}
	}
	if len(all.Who) == 0 {
		return rest
	}

	all.Who = collections.SortUnique(all.Who)
	all.Actions = []string{"all permissions"}
	return append(rest, all)
}

// plainName returns the name of the resource if a term is exactly a reference to it or to its ARN. Any other term stays as it is.
func plainName(term string) string {
	// A colon or a space marks a policy variable, or a value of another stack whose resource is not known.
	if m := reference().FindStringSubmatch(term); m != nil && m[2] == "" && !strings.ContainsAny(m[1], ": ") {
		return m[1]
	}
	return term
}

// plainResources names the resources to which actions apply. For S3, it also words the objects of a bucket.
func plainResources(terms, actions []string) (plain []string) {
	const objects = "/*"
	ofS3 := !slices.ContainsFunc(actions, func(action string) bool { return !strings.HasPrefix(action, "s3:") })
	for _, term := range terms {
		bucket, isObjects := strings.CutSuffix(term, objects)
		switch name := plainName(bucket); {
		case !ofS3 || name == bucket:
			plain = append(plain, plainName(term))
		case !isObjects && slices.Contains(terms, bucket+objects):
			plain = append(plain, name+" and its objects")
		case !isObjects:
			plain = append(plain, name)
		case !slices.Contains(terms, bucket):
			plain = append(plain, "the objects of "+name)
		}
	}
	return plain
}

// serviceAction matches an IAM action. The groups are the service's prefix and the rest.
var serviceAction = lazy.Regexp(`^([\w-]+):([\w*?]+)$`)

// withSharedPrefixes writes the actions of one service together, as in "s3:{GetObject, PutObject}".
func withSharedPrefixes(actions []string) (shared []string) {
	byService := map[string][]string{}
	for _, action := range actions {
		if m := serviceAction().FindStringSubmatch(action); m != nil {
			byService[m[1]] = append(byService[m[1]], m[2])
		}
	}
	written := map[string]bool{}
	for _, action := range actions {
		switch m := serviceAction().FindStringSubmatch(action); {
		case m == nil || len(byService[m[1]]) == 1:
			shared = append(shared, action)
		case !written[m[1]]:
			written[m[1]] = true
			shared = append(shared, m[1]+":{"+strings.Join(byService[m[1]], ", ")+"}")
		}
	}
	return shared
}
