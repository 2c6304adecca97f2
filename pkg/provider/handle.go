package provider

// HandleVersion is the version of the handles that the providers write, and the highest that they read. Increase it when the meaning of any
// handle's Data changes.
const HandleVersion = 1
