'use strict';
// Opens the view that the address names, and keeps it up to date.

let moves = () => {};                                        // what the arrow keys do, set by the view

// headlineOf returns what headline.go says about the expected failures of a result, if it has any.
function headlineOf(r, place = results.indexOf(r) + 1) {
  const {distinct, of} = about.overview.headlines;
  return distinct?.[of[place]];
}

// knownBugsIn returns the sentences of the known bugs that an explored schedule reproduces.
const knownBugsIn = (r, schedule) => (headlineOf(r)?.statements ?? []).filter(s => s.schedules?.includes(schedule)).map(s => sentence(s.text));

// heading says what happened. The name and the description of a file say what should happen, so they are
// marked as the file's. In the gallery a page is a lesson, with a title of its own.
function heading(r) {
  const lesson = $('lesson') && JSON.parse($('lesson').textContent);
  if (lesson) {
    document.title = lesson.title;
    return [h('p', {class: 'soft'}, h('a', {href: 'index.html'}, '← All examples')), h('h1', {}, lesson.title), h('p', {}, lesson.text), h('p', {}, sentence(r.summary))];
  }
  const word = {passed: 'Passed', failed: 'Failed', inconclusive: 'Inconclusive'}[r.verdict] + (r.incomplete ? ' (incomplete)' : '');
  const headline = headlineOf(r), leads = headline && r.verdict === 'passed';
  const statements = headline?.statements.map(s => [' ', h('span', {class: 'statement'}, headline.known_bug ? sentence(s.text) : s.text)]);
  const below = [!leads && headline && [headline.lead, ':', statements], headline?.remark, r.about && ['The file’s description: ', r.about]].filter(Boolean);
  const seed = r.exploration || r.seed === '0' ? '' : `, seed ${r.seed}`; // Seed 0 is the default.
  document.title = `${leads ? headline.lead : word} (${r.file.split('/').pop()}, ${r.profile}${seed})`;
  return [
    h('p', {class: 'soft', id: 'origin'}, results.length > 1 && [h('a', {href: '#'}, 'All results'), ' / '], 'File ', code(r.file), r.compared && [' with ', code(r.compared.join(' '))], seed, profileLinks(r)),
    h('h1', {}, leads ? [headline.lead, ':', statements] : [h('span', {class: r.verdict === 'failed' && 'fault'}, `${word}: `), r.summary]),
    ...(below.length ? [h('p', {id: 'subtitle'}, below.map((text, i) => [i > 0 && h('br'), text]))] : []),
    ...(r.build ? [h('p', {class: 'soft'}, `Found by ${r.build}.`)] : []),
  ];
}

// profileLinks names the profile of a result, and links to the same run under the other profiles.
function profileLinks(r) {
  const isSameRun = other => other.profile !== r.profile && other.file === r.file && other.seed === r.seed
    && String(other.compared) === String(r.compared) && !other.exploration === !r.exploration;
  const links = results.filter(isSameRun).map((other, i) =>
    [i ? ' or ' : '. See the same run under ', h('a', {href: `#run=${results.indexOf(other) + 1}`}, other.profile)]);
  return r.profile && [', profile ', h('b', {}, r.profile), links, links.length > 0 && '.'];
}

// warnings lists the reasons why a result may not show what its file says.
const warnings = r => ($('lesson') ? [] : r.warnings ?? []).map(w =>
  h('p', {class: 'warning'}, h('span', {class: 'fault'}, 'Warning: '), code(w.line ? `${r.file}:${w.line}` : r.file), ' ', w.message));
// notes lists facts that the file does not suggest.
const notes = r => (r.notes ?? []).filter(n => !n.in_rows || !r.step_rows).map(n => h('p', {class: 'note'}, h('b', {}, 'Note: '), n.message, n.line > 0 && h('span', {class: 'soft'}, ` (line ${n.line})`)));
const nameOf = r => r.file.split('/').pop().replace(/\.yaml$/, '').replaceAll('-', ' ');
const sentence = text => text[0].toUpperCase() + text.slice(1) + '.';

/**
 * Returns what an expectation found, with a share as a percentage if the expectation has written it so.
 * @param {{found: string, values?: string[], operands?: string[]}} check
 */
function foundText({found, values = [], operands}) {
  if (values.length === 1) return values[0];
  return operands?.map((name, i) => `${name} is ${values[i]}`).join(', ') ?? found;
}

/** The first screen of a failed run has room for this many checks above its chart, which share this many lines. */
const shownFailures = 3, failureLines = 8;

/**
 * Lists checks with their values.
 * @param {{name: string, verdict: string, message: string, found?: string, at?: number}[]} some
 */
function checkTable(some) {
  const lines = text => text.split('\n').map((l, i) => [i > 0 && h('br'), l]);
  const line = c => row(h('td', {}, verdict(c.verdict)), h('td', {}, h('div', {}, about.invariants[c.name] ?? code(c.name))),
    h('td', {}, h('div', {}, c.found ? [foundText(c), c.at !== undefined && h('span', {class: 'soft'}, ' · ', lines(c.message))] : lines(c.message))));
  return wide(h('table', {}, h('thead', {}, row(h('td'), h('th', {}, 'Expected'), some.some(c => c.found || c.message) && h('th', {}, 'Actual'))), h('tbody', {}, some.map(line))));
}

/**
 * Counts the failed checks, shows the first few, and folds the others.
 * @param {Parameters<typeof checkTable>[0]} failed
 * @param {HTMLElement[]} warned the run's warnings, which may be below the first screen
 */
function failedChecks(failed, warned) {
  const first = checkTable(failed.slice(0, shownFailures)), others = failed.slice(shownFailures);
  const onclick = event => {
    event.preventDefault(); // The address says what the page shows, so it cannot name an anchor.
    warned[0].scrollIntoView();
  };
  const toWarnings = warned.length > 0 && [', with ', h('a', {href: link({}), class: 'fault', onclick}, many(warned.length, 'warning'))];
  return h('section', {id: 'failures'}, h('h2', {}, `${many(failed.length, 'check')} failed`, toWarnings), first,
    others.length > 0 && h('details', {}, h('summary', {}, `${number(others.length)} more`), checkTable(others)));
}

/**
 * Lists expectations with their values, and invariants.
 * @param {Parameters<typeof checkTable>[0]} all
 * @param {string} title
 */
function checks(all, title = 'Checks') {
  const good = c => c.verdict === 'passed' || c.verdict === 'not checked';
  const rank = c => ['failed', 'inconclusive', 'expected failure'].indexOf(c.verdict) + 1 || 4;
  const invariants = all.filter(c => about.invariants[c.name]), held = invariants.filter(good);
  const others = all.filter(c => !held.includes(c)).sort((a, b) => rank(a) - rank(b));
  const passed = others.filter(c => c.verdict === 'passed');
  const folded = passed.length > 8 ? passed : [];
  return [
    h('h2', {}, title),
    others.length > folded.length && checkTable(others.filter(c => !folded.includes(c))),
    folded.length > 0 && h('details', {}, h('summary', {}, `${many(folded.length, 'expectation')} passed`), checkTable(folded)),
    held.length > 0 && h('details', {}, h('summary', {}, `${many(held.filter(c => c.verdict === 'passed').length, 'invariant')} passed`, held.some(c => c.verdict !== 'passed') && `, ${held.filter(c => c.verdict !== 'passed').length} not checked`),
      checkTable(held)),
  ].filter(Boolean);
}

/**
 * Redraws a part of the page. If that replaces the focused element, the focus goes to the new element with its ID.
 * @param {() => void} redraw
 */
function keepingFocus(redraw) {
  const focused = document.activeElement;
  redraw();
  if (focused.id && document.activeElement === document.body) $(focused.id)?.focus({preventScroll: true});
}

let shown, update = () => {};

async function draw() {
  const main = $('main'), number = results.length === 1 ? 1 : within(+address().run || 0, 0, results.length);
  if (number !== shown) {
    shown = number;
    moves = () => {};
    const r = results[number - 1];
    update = !r ? showList(main) : r.exploration ? await showRace(main, r, number) : r.sizing ? showSize(main, r) : await showRun(main, r, number);
    scrollTo(0, 0);
  }
  keepingFocus(update);
  document.body.dataset.drawn = location.hash || '#';        // for tests
}

addEventListener('hashchange', draw);
// Without this message, the plain verdicts would stay, and blame the server for blocking scripts.
addEventListener('unhandledrejection', ({reason}) => $('main').prepend(h('p', {class: 'fault'}, `A bug in wlmsim has stopped this page: ${reason}`)));
addEventListener('keydown', event => {
  if (event.altKey || event.ctrlKey || event.metaKey || event.target.matches('input, select')) return;
  if (event.key === 'ArrowLeft') moves(-1);
  if (event.key === 'ArrowRight') moves(+1);
});
matchMedia('(prefers-color-scheme: dark)').addEventListener('change', () => { shown = undefined; draw(); });
Promise.all(['results', 'derived'].map(async id => JSON.parse(await unpack(id)))).then(([stored, derived]) => {
  results = stored.results.map((r, i) => ({...r, ...derived[i]}));
  draw();
});
