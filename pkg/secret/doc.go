// Package secret keeps secrets out of stored files and output. Secrets are the values of NoEcho parameters and the values that dynamic
// references resolve to. To seal a value means to encrypt it.
package secret
