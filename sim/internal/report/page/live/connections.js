'use strict';
// A browser opens six connections to a server, for all its tabs together. Slow commands may take four of them, so
// that two stay free for polling and for healing.

const maxPending = 4;

/** The number of slow commands that are pending in this tab. */
let pending = 0;

/**
 * Takes a lock that all tabs share, unless it is taken. It returns the function that releases the lock.
 * @param {string} name
 * @returns {Promise<(() => void) | undefined>}
 */
const tryLock = name => new Promise((resolve, reject) => {
  navigator.locks.request(name, {ifAvailable: true}, lock => lock ? new Promise(release => resolve(() => release(null))) : resolve(undefined)).catch(reject);
});

/** Reserves one of the connections for slow commands, if any is free. It returns the function that frees it. */
async function reserveConnection() {
  for (let i = 0; i < maxPending; i++) {
    // A browser that blocks site data has no locks. Then only this tab's commands are counted.
    const release = await tryLock(`connection-${i}`).catch(() => () => {});
    if (release) return release;
  }
}

/**
 * Calls post, which makes a slow request. It throws instead if that request would take a connection that must stay free.
 * @template T
 * @param {() => Promise<T>} post
 */
async function withConnection(post) {
  pending++;
  const release = pending <= maxPending && await reserveConnection();
  try {
    if (!release) throw new Error(`not sent: ${maxPending} commands are pending in this browser`);
    return await post();
  } finally {
    pending--;
    if (release) release();
  }
}
