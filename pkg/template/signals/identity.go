package signals

// These identify a receiver: its tag, which has the value "true", its description, and the logical ID of a placeholder resource that is
// created with the stack. cdkd uses the same values, so each tool recognizes the other's receiver.
const (
	ReceiverTag         = "cdkd:signal-receiver"
	ReceiverDescription = "cdkd signal receiver: answers cfn-signal / cfn-init for the cdkd stack of the same name (do not edit)"
	ReceiverAnchor      = "CdkdSignalReceiverAnchor"
)
