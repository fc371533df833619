package rest

import (
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/crypto/bcrypt"

	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
)

// Guards against a node that runs bcrypt for every request until its first comparison ends, and against a result
// that is shared with other credentials.
func TestConcurrentLoginsShareOneComparison(t *testing.T) {
	users := map[string]User{}
	for name, password := range map[string]string{"alice": "secret", "bob": "other"} {
		hash, err := bcrypt.GenerateFromPassword([]byte(password), bcrypt.MinCost)
		require.NoError(t, err)
		users[name] = User{PasswordHash: hash}
	}

	synctest.Test(t, func(t *testing.T) {
		var comparisons atomic.Int64
		release := make(chan struct{})
		p := newPasswordChecker(users)
		p.compare = func(hash, password []byte) error {
			comparisons.Add(1)
			<-release
			return bcrypt.CompareHashAndPassword(hash, password)
		}

		var requests sync.WaitGroup
		for range 40 {
			requests.Go(func() { assert.True(t, p.accepts("alice", "secret"), "the right password") })
			requests.Go(func() { assert.False(t, p.accepts("alice", "wrong"), "a wrong password") })
			requests.Go(func() { assert.False(t, p.accepts("bob", "secret"), "another user's password") })
			requests.Go(func() { assert.False(t, p.accepts("eve", "secret"), "an unknown user") })
		}
		synctest.Wait()
		assert.EqualValues(t, 3, comparisons.Load(), "different credentials do not wait for each other")
		close(release)
		requests.Wait()
		require.EqualValues(t, 3, comparisons.Load())
		require.Empty(t, p.running)

		require.False(t, p.accepts("alice", "wrong"))
		require.EqualValues(t, 4, comparisons.Load(), "a wrong password is not remembered")
		require.True(t, p.accepts("alice", "secret"))
		require.EqualValues(t, 4, comparisons.Load(), "the right password is remembered")
	})
}
