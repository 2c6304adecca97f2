package schema

// Registered has, by name, the resource types that are in an account's regional registry but not in the embedded index: private types,
// third-party types and new AWS types.
type Registered map[string]*Type

// Lookup looks for a type in r, and then in the embedded index.
func (r Registered) Lookup(name string) (*Type, bool) {
	if t := r[name]; t != nil {
		return t, true
	}
	return Lookup(name)
}
