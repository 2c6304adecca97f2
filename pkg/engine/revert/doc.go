// Package revert returns stacks to earlier versions. A revert is an ordinary deploy, whose request comes from the files of those versions
// instead of a cloud assembly.
//
// The record of each stack (package deployed) lists its versions. file.go has the file that a deploy stores for one. choose.go decides
// which version each stack gets, and resources.go which resources it gets back. Neither does any I/O. request.go reads what they need, and
// completes the request.
package revert
