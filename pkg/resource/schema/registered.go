package schema

// Registered holds the schemas that were read from an account's regional registry, keyed by name. These are private types, third-party
// types, new AWS types, and embedded types with what the registry has added to them.
type Registered map[string]*Type

// Lookup looks for a type in r, and then in the embedded index.
func (r Registered) Lookup(name string) (*Type, bool) {
	if t := r[name]; t != nil {
		return t, true
	}
	return Lookup(name)
}
