package command

// leadsProcessGroup returns false, because Windows has no job control.
func leadsProcessGroup(int) bool { return false }
