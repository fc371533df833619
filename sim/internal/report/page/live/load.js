'use strict';
// The form that sends a steady load. A load is one request, so it ends with the page. Its totals come with the status,
// because only wlmsim up sees the searches that end after that request.

/** Ends the request of this page's load, if there is one. @type {AbortController | undefined} */
let loadStopper;

/** The name of this page's latest load, and the error that has kept it from starting or has cut it short. @type {{name?: string, error?: unknown}} */
let ownLoad = {};

/** @type {LoadReport[]} as of the latest status, the newest first */
let loadReports = [];

const loadStates = {running: 'Running.', stopping: 'Stopping.', stopped: 'Stopped.', ended: 'Ended.'};

/** Shows the newest load, this page's own, and all others that have not ended. */
function drawLoads(reports = loadReports) {
  loadReports = reports;
  const isStale = document.body.classList.contains('stale');
  /** @param {LoadReport} load */
  const stateOf = ({name, state, final}) => {
    if (isStale && !final) return 'Last seen before wlmsim up stopped responding.';
    return state === 'running' && name === ownLoad.name && loadStopper ? 'Running while this page is open.' : loadStates[state];
  };
  const shown = loadReports.filter(({name, final}, i) => i === 0 || !final || name === ownLoad.name);
  replaceIfChanged('load-output', h('span', {}, !!ownLoad.error && failure(ownLoad.error),
    shown.map(load => h('span', {class: 'load-report'}, stateOf(load), ' ', h('span', {class: 'soft'}, `${load.name}: `), outcomeOf(load)))));
}

/**
 * Reads the streamed response to a load until it ends. Only the load's name in the first line is of interest.
 * @param {Response} response
 */
async function followLoad(response) {
  const reader = /** @type {NonNullable<Response['body']>} */ (response.body).pipeThrough(new TextDecoderStream()).getReader();
  let beginning = '';
  for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
    if (!ownLoad.name) beginning += chunk.value;
    if (beginning.includes('\n')) ownLoad.name ??= JSON.parse(beginning.split('\n')[0]).name;
  }
}

/**
 * Starts the form's load and waits for its end, or stops the load that is running.
 * @param {HTMLFormElement} form
 */
async function toggleLoad(form) {
  if (loadStopper) return loadStopper.abort();
  loadStopper = new AbortController();
  const {signal} = loadStopper;
  const [button] = form.querySelectorAll('button');
  button.textContent = 'Stop load';
  button.formNoValidate = true;

  ownLoad = {};
  try {
    await send(commandOf(form), (name, options) => request(name, {...options, signal, headers: {Accept: 'application/x-ndjson'}}, followLoad));
  } catch (error) {
    if (!signal.aborted) ownLoad.error = error;
  }

  loadStopper = undefined;
  button.textContent = 'Start load';
  button.formNoValidate = false;
  drawLoads();
}

// Enter in a field submits the form, which would stop the load that is running.
$('load').onkeydown = event => {
  const isInField = /** @type {Element} */ (event.target).matches('input, select');
  if (loadStopper && isInField && event.key === 'Enter') event.preventDefault();
};

// A browser can keep the requests of a page that the user has left, in case the user goes back.
addEventListener('pagehide', () => loadStopper?.abort());
