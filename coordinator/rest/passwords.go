package rest

import (
	"crypto/sha256"
	"sync"

	"golang.org/x/crypto/bcrypt"
)

// passwordChecker checks passwords with as few bcrypt comparisons as it can, because one comparison can take a
// core for a quarter of a second. It is safe for concurrent use.
//
// It remembers each user's last accepted password. That alone does not protect a node that has just started: a
// steady load would begin comparisons faster than they end, and each would delay the first. So concurrent requests
// with the same user and password also share one comparison. A wrong password is not remembered.
type passwordChecker struct {
	users   map[string]User
	compare func(hash, password []byte) error // Tests replace bcrypt, to hold and count the comparisons.

	mu       sync.Mutex
	accepted map[string]login // by user name
	running  map[login]*comparison
}

// login is a user name and the SHA-256 of a password.
type login struct {
	name   string
	digest [sha256.Size]byte
}

// comparison is one call of bcrypt. matches may be read once done is closed.
type comparison struct {
	done    chan struct{}
	matches bool
}

func newPasswordChecker(users map[string]User) *passwordChecker {
	return &passwordChecker{
		users:    users,
		compare:  bcrypt.CompareHashAndPassword,
		accepted: map[string]login{},
		running:  map[login]*comparison{},
	}
}

// accepts reports whether a user exists and has this password.
func (p *passwordChecker) accepts(name, password string) bool {
	user, known := p.users[name]
	if !known {
		return false
	}
	l := login{name, sha256.Sum256([]byte(password))}

	p.mu.Lock()
	if p.accepted[name] == l {
		p.mu.Unlock()
		return true
	}
	if shared := p.running[l]; shared != nil {
		p.mu.Unlock()
		<-shared.done
		return shared.matches
	}
	own := &comparison{done: make(chan struct{})}
	p.running[l] = own
	p.mu.Unlock()

	defer p.finish(l, own)
	own.matches = p.compare(user.PasswordHash, []byte(password)) == nil
	return own.matches
}

// finish passes the result of a comparison to the requests that wait for it. It updates both maps under one lock,
// so that no request with the right password finds it in neither and compares it again.
func (p *passwordChecker) finish(l login, c *comparison) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if c.matches {
		p.accepted[l.name] = l
	}
	delete(p.running, l)
	close(c.done)
}
