package schema

// Registered are resource types that the registry of one account and region has and the embedded index lacks, by name: private ones,
// those of third parties, and those that AWS has added since.
type Registered map[string]*Type

// Lookup is the function Lookup for that account and region.
func (r Registered) Lookup(name string) (*Type, bool) {
	if t := r[name]; t != nil {
		return t, true
	}
	return Lookup(name)
}
