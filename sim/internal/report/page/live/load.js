'use strict';
// The form that sends a steady load. A load is one request, so it ends with the page.

/** Ends the request of this page's load, if there is one. @type {AbortController | undefined} */
let loadStopper;

/**
 * Sends a request, and passes each line of its response to onLine when it arrives.
 * @param {string} name
 * @param {RequestInit} options
 * @param {(line: BurstResult) => void} onLine
 */
async function requestLines(name, options, onLine) {
  const response = await fetch(apiURL + name, {...options, headers: {Accept: 'application/x-ndjson'}});
  if (!response.ok || !response.body) throw await errorOf(response);
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let incomplete = '';
  for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
    const lines = (incomplete + chunk.value).split('\n');
    incomplete = lines.pop() ?? '';
    for (const line of lines) onLine(JSON.parse(line));
  }
}

/**
 * Starts the form's load and shows its totals until it ends, or stops the load that is running.
 * @param {HTMLFormElement} form
 */
async function toggleLoad(form) {
  if (loadStopper) return loadStopper.abort();
  loadStopper = new AbortController();
  const {signal} = loadStopper;
  const [button] = form.querySelectorAll('button');
  button.textContent = 'Stop load';
  button.formNoValidate = true;

  const state = h('span', {}, 'Running while this page is open. '), totals = h('span', {});
  form.querySelectorAll('output')[0].replaceChildren(state, totals);
  /** @param {BurstResult} soFar */
  const show = soFar => totals.replaceChildren(outcomeOf('load', soFar));
  try {
    await send(commandOf(form), (name, options) => requestLines(name, {...options, signal}, show));
    state.replaceChildren('Ended. ');
  } catch (error) {
    const cause = totals.hasChildNodes() ? new Error('Cut short: the connection to wlmsim up was lost.') : error;
    state.replaceChildren(signal.aborted ? 'Stopped.' : failure(cause), ' ');
  }

  loadStopper = undefined;
  button.textContent = 'Start load';
  button.formNoValidate = false;
}

// Enter in a field submits the form, which would stop the load that is running.
$('load').onkeydown = event => {
  const isInField = /** @type {Element} */ (event.target).matches('input, select');
  if (loadStopper && isInField && event.key === 'Enter') event.preventDefault();
};

// A browser can keep the requests of a page that the user has left, in case the user goes back.
addEventListener('pagehide', () => loadStopper?.abort());
