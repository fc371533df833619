'use strict';
// Requests to the control API, and their outcomes.

/** @type {{curl: string, steps: string[], layers: {name: string, label: string}[], throttling: ThrottlingTables}} */
const about = JSON.parse($('about').textContent);
const apiURL = `${location.origin}/_wlmsim/ctl/`;
// A command that wlmsim up suggests would reach the cluster at the default port without this flag.
const ctlFlags = location.port === '9199' ? '' : `--control ${location.origin}`;
const statusTimeoutMs = 8000;
const probeTimeoutMs = 1000;

// These commands can stay pending for a long time. A release can too, but like a heal, it is never refused.
const slowCommands = ['limit', 'burst', 'load', 'start', 'demo/late-limit', 'demo/uncounted-429s'];

/** An error that wlmsim up has responded with, as opposed to a request that got no response. */
class ResponseError extends Error {}

/** @param {unknown} error */
const failure = error => h('span', {class: 'fault'}, '✕ ', error instanceof Error ? error.message : String(error));

/** @param {Command} command */
function curlOf([name, body]) {
  const fields = Object.entries(body).filter(([, value]) => value !== undefined && value !== '').map(([key, value]) => `"${key}": ${JSON.stringify(value)}`);
  return `${about.curl} '${apiURL}${name}' -d '{${fields.join(', ').replaceAll("'", "'\\''")}}'`;
}

/** @param {Response} response of a request that has failed */
async function errorOf(response) {
  if (response.status === 401) return new ResponseError('wlmsim up has refused the login: reload the page, and give the current password');
  const body = await response.json().catch(() => ({}));       // If the body is not JSON, the error names the status.
  return new ResponseError(body.error?.reason ?? `status ${response.status}`);
}

/**
 * Sends a request, and reads its response.
 * @param {string} name
 * @param {RequestInit} options
 * @param {(response: Response) => Promise<any>} read
 */
async function request(name, options, read = response => response.json()) {
  try {
    const response = await fetch(apiURL + name, options);
    if (!response.ok) throw await errorOf(response);
    return await read(response);
  } catch (error) {
    // A browser reports a refused or broken connection as a TypeError, in words of its own.
    throw error instanceof TypeError ? new Error('wlmsim up did not respond: check that it is still running', {cause: error}) : error;
  }
}

/** @returns {Promise<ClusterStatus>} */
async function fetchStatus() {
  try {
    return await request('status', {signal: AbortSignal.timeout(statusTimeoutMs)});
  } catch (error) {
    if (!(error instanceof DOMException && error.name === 'TimeoutError')) throw error;
    // After a 401, a browser keeps the request pending while it asks for a password. It does not ask if the request
    // omits credentials, so such a request tells a refused login from a server that hangs.
    return request('status', {credentials: 'omit', signal: AbortSignal.timeout(probeTimeoutMs)});
  }
}

/** @returns {Promise<ClusterHistory>} */
const fetchHistory = () => request('history', {signal: AbortSignal.timeout(statusTimeoutMs)});

/**
 * Shows what wlmsim up has concluded of a command, in the words that wlmsim ctl prints.
 * @param {Outcome} response
 * @param {string} [mark] precedes the summary, unless the command has failed
 */
function outcomeOf({conclusion: {lines: [summary, ...details] = [], warnings = [], failure: why}, warning}, mark = '') {
  return h('span', {class: 'conclusion'},
    summary && [!why && mark, h('b', {}, summary)],
    details.map(line => h('span', {class: line === warning ? 'detail notice' : 'detail'}, line)),
    warnings.map(text => h('span', {class: 'detail notice'}, `warning: ${text}`)),
    why && h('span', {class: 'failure'}, failure(why)));
}

/**
 * Sends a command and returns its response. It throws if the command fails.
 * @param {Command} command
 * @param {(name: string, options: RequestInit) => Promise<any>} exchange makes the request and reads its response
 */
function send([name, body], exchange = request) {
  const post = () => exchange(name, {method: 'POST', body: JSON.stringify(body), headers: {'X-Wlmsim-Ctl-Flags': encodeURIComponent(ctlFlags)}});
  return slowCommands.includes(name) ? withConnection(post) : post();
}

/**
 * Sends a command, and shows its outcome unless a later command has taken the place. Returns whether it succeeded.
 * @param {Command} command
 * @param {Element} output
 */
async function sendAndShow(command, output) {
  const [name] = command;
  const place = h('span', {}, name === 'limit' ? 'pending until every node has applied it…' : 'pending…');
  output.replaceChildren(place);
  try {
    const response = await send(command);
    place.replaceChildren(outcomeOf(response, name === 'burst' ? '' : '✓ '));
    return !response.conclusion.failure;
  } catch (error) {
    place.replaceChildren(failure(error));
    return false;
  }
}
