package gossip

import (
	"errors"
	"fmt"
)

var (
	// ErrUnknownMember means that there is no member of that name, or it has left, or it is this node.
	// Nothing was sent.
	ErrUnknownMember = errors.New("gossip: unknown member")
	// ErrGone means that the member died, or its stream broke, before it responded. Unless the error
	// also wraps ErrNotSent, the member may have handled the request.
	ErrGone = errors.New("down or unreachable")
	// ErrNotSent is wrapped together with ErrGone if the member cannot have received the request.
	ErrNotSent = errors.New("request not sent")
	// ErrFull means that the send queue for the member has reached Bounds.QueueBytes. Nothing was sent.
	ErrFull = errors.New("gossip: queue is full")
	// ErrBusy means that the member already handles Bounds.Handled requests and rejected this one.
	ErrBusy = errors.New("gossip: member has too many requests in flight")
	// ErrTooLarge means that the body exceeds Bounds.MessageBytes. Nothing was sent.
	ErrTooLarge = errors.New("gossip: message is too large")
	// ErrNameTaken means that another live node has this node's name. This node has left the cluster and
	// can only be closed. A request that fails with it was not sent.
	ErrNameTaken = errors.New("gossip: name is taken")
	// ErrClosed means that the node was closed, or has left. Another member may have handled a pending request.
	ErrClosed = errors.New("gossip: closed")

	errMalformed = errors.New("gossip: malformed message")
	errLost      = errors.New("the member is alive, but the request or its response was lost")
)

// RemoteError is an error that the handler of another member returned.
type RemoteError struct {
	// Member is the name of the member that handled the request.
	Member string
	// Text is the text of the handler's error.
	Text string
}

// Error returns the member's name and the text of the handler's error.
func (e *RemoteError) Error() string { return fmt.Sprintf("%s: %s", e.Member, e.Text) }

// goneError returns the ErrGone error for a call to the member called name. sent says that the request
// may have reached the member. If it is false, the error also wraps ErrNotSent.
func goneError(name string, sent bool, cause error) error {
	err := fmt.Errorf("%s is %w", name, ErrGone)
	if !sent {
		err = fmt.Errorf("%w (%w)", err, ErrNotSent)
	}
	if cause != nil {
		err = fmt.Errorf("%w: %w", err, cause)
	}
	return err
}
