package codes

// UnfinishedUsesIt is the code of a rollback's operation that was skipped, because it would delete what an unfinished resource may use.
const UnfinishedUsesIt = "unfinished_uses_it"
