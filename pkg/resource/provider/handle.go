package provider

// HandleVersion is the format version of the Handle in which a provider saves an unfinished operation. Providers write this version, and
// don't read any higher one. Increase it when the meaning of any handle's Data changes.
const HandleVersion = 1
