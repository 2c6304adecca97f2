package views

const simulatedNote = "This was simulated in the local sandbox, without AWS."

// SaySimulated ends the output of a command in the sandbox, unless the result of a run has already said that it was simulated.
func (s *Streams) SaySimulated() {
	if s.Simulated && !s.saidSimulated {
		s.Out.printWrapped(s.Out.palette().dim(simulatedNote), tailIndent)
	}
	s.saidSimulated = false
}
