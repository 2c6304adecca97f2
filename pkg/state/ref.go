package state

// RecordedRef returns the value of Ref that was recorded with the resource, or "" if Ref follows from its physical ID.
func (r *Resource) RecordedRef() string { return r.Extensions.Ref.Get() }

// RecordRef records the value of Ref. It stays for the resource's life.
func (r *Resource) RecordRef(ref string) { r.Extensions.Ref.Set(ref) }
