'use strict';
// What the page knows: the results as `wlmsim run --format json` writes them, but with the views
// of derived.go in place of their counts, and the timelines of some of them. This file also has small
// tools that all views use.

const about = JSON.parse(document.getElementById('about').textContent); // what the scripts know besides the results
let results = [];

// unpack returns the text of a script element with gzip in base64; null if it is not there.
async function unpack(id) {
  const packed = document.getElementById(id);
  if (!packed) return null;
  const letters = atob(packed.textContent), bytes = new Uint8Array(letters.length);
  for (let i = 0; i < bytes.length; i++) bytes[i] = letters.charCodeAt(i);
  return new Response(new Blob([bytes]).stream().pipeThrough(new DecompressionStream('gzip'))).text();
}

// timelineOf returns what package timeline has computed for a result; null if it was left out.
const timelineOf = async number => JSON.parse(await unpack('history-' + number));

// ---- Elements -------------------------------------------------------------------------------

const marks = {failed: '✕', inconclusive: '?', passed: '✓', 'expected failure': '!', 'not checked': '–'};
const verdict = v => h('span', {class: 'verdict' + (v === 'failed' ? ' fault' : '')}, `${marks[v]} ${v}`);

// command shows a command line with a button that copies it. caveat says why the command may give another verdict.
function command(text, caveat) {
  const words = text.match(/--\S+ ('.*?'|\S+)|\S+/g).map(word => [h('span', {}, word), ' ']);
  const copy = h('button', {onclick: async () => { await navigator.clipboard.writeText(text); copy.textContent = 'Copied'; }}, 'Copy');
  copy.hidden = !navigator.clipboard;                        // a page from plain http may not copy; a click selects all
  return [h('pre', {}, words), copy, ...caveat ? [h('p', {class: 'soft caveat'}, caveat)] : []];
}

// ---- The address is the only state: #run=2&outcome=1&step=9 ---------------------------------------

const address = () => Object.fromEntries(new URLSearchParams(location.hash.slice(1)));

// link returns the address with some changes; undefined removes a part.
function link(changes) {
  const all = Object.entries({...address(), ...changes}).filter(([, value]) => value !== undefined && value !== '');
  return '#' + new URLSearchParams(all);
}
/**
 * Changes the address, and stays at the same place. An empty address would scroll to the top.
 * @param {Record<string, unknown>} changes
 */
function go(changes) {
  const [x, y] = [scrollX, scrollY];
  location.replace(link(changes));
  scrollTo(x, y);
}

const within = (n, least, most) => Math.min(Math.max(n, least), most);
