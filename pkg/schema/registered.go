package schema

// Registered holds the resource types that are in an account's regional registry but not in the embedded index, keyed by name. These are
// private types, third-party types and new AWS types.
type Registered map[string]*Type

// Lookup looks for a type in r, and then in the embedded index.
func (r Registered) Lookup(name string) (*Type, bool) {
	if t := r[name]; t != nil {
		return t, true
	}
	return Lookup(name)
}
