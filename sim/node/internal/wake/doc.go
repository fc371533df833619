// Package wake provides [Signal], with which a node's loops wait for a change instead of polling.
package wake
