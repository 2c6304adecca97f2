package resourcetype

// ParentsByChild returns the parent of every type that has one.
var ParentsByChild = parentsByChild
