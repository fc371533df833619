'use strict';
// The list of all runs and explorations.

const listed = 500;                                          // rows at a time: a campaign has thousands of runs

/**
 * Shows the table that compares the runs of a file, as the text report does. It is folded if there are several.
 * @param {{title: string, rows: string[][], identical: string}} comparison
 * @param {number} _
 * @param {unknown[]} all
 */
function comparisonTable({title, rows: [heads, ...rows], identical}, _, all) {
  /** @param {string} text */
  const cell = text => h('td', {class: /\bfailed\b/.test(text) ? 'num fault' : 'num'}, text);
  return h('details', {class: 'comparison', open: all.length === 1}, h('summary', {}, 'Comparison: ', code(title)),
    rows.length > 0 && wide(h('table', {},
      h('thead', {}, row(h('td'), heads.slice(1).map(head => h('th', {class: 'num'}, code(head))))),
      h('tbody', {}, rows.map(([label, ...cells]) => row(h('td', {}, breakable(label)), cells.map(cell)))))),
    h('p', {class: 'soft'}, sentence(identical)));
}

/** Shows once each note about a compared file, such as one that says that a step replaces the value of --set. */
function comparisonNotes() {
  const compared = results.filter(r => r.compared);
  const texts = compared.flatMap(r => (r.notes ?? []).filter(note => note.static).map(note => `${r.file}: ${note.message}`));
  return [...new Set(texts)].map(text => h('p', {class: 'note'}, h('b', {}, 'Note: '), text));
}

/**
 * Says what happened in one row of the list.
 * @param {{summary: string, warnings?: unknown[]}} r its first result
 * @param {{summary?: string}} [headline] that of the result
 * @param {{text: string, warned?: number}} [seeds] set if the row stands for several seeds; see overview.go
 */
function whatHappened(r, headline, seeds) {
  if (seeds) return [seeds.text, seeds.warned && h('div', {class: 'fault'}, `${number(seeds.warned)} with warnings`)];
  return [headline?.summary ?? r.summary, r.warnings && h('div', {class: 'fault'}, many(r.warnings.length, 'warning'))];
}

/**
 * Marks a row whose runs have reproduced a known bug.
 * @param {{known_bug?: boolean, by_switch?: boolean}} [found] the row's headline, or its seeds
 */
const bugMark = found => found?.known_bug && [h('div', {class: 'verdict'}, '! known bug'), found.by_switch && h('div', {class: 'soft'}, 'turned on by a switch')];

/**
 * Returns a test for whether a result has all the words in the field Find. A word can be part of a longer one, but
 * “seed 1” finds only that seed.
 * @param {string} query
 */
function matcherOf(query) {
  const terms = [...query.toLowerCase().matchAll(/\bseed\s+(?<seed>\d+)\b|\S+/g)];
  return (r, place) => {
    const text = `${r.file} ${headlineOf(r, place)?.summary ?? r.summary} ${r.profile} ${r.compared ?? ''} ${r.verdict} seed ${r.seed}`.toLowerCase();
    return terms.every(({0: word, groups: {seed}}) => seed ? seed === r.seed : text.includes(word));
  };
}

function showList(main) {
  const failed = about.not_passed, {title, about_profiles: aboutProfiles, profiles: sideBySide, seed_rows: seedRows = []} = about.overview;
  const find = h('input', {type: 'search', size: 24, oninput: () => go({find: find.value})});
  const only = h('input', {type: 'checkbox', onchange: () => go({only: only.checked ? 'failed' : undefined})});
  const table = h('table', {id: 'list'}), left = h('p', {class: 'soft'});
  document.title = title;
  main.replaceChildren(
    h('h1', {}, failed ? [h('span', {class: 'fault'}, '✕ '), title] : title),
    ...aboutProfiles ? [h('p', {id: 'about-profiles'}, aboutProfiles)] : [],
    ...profileTables(sideBySide),
    ...(about.comparisons ?? []).map(comparisonTable),
    ...comparisonNotes(),
    ...(about.entries ?? []).map(entrySection),
    h('p', {}, 'Each row is a scenario run on simulated search nodes; seeds with the same verdict share a row. Open one to see what happened, step by step.'),
    h('div', {class: 'filters'}, h('label', {}, 'Find', find), failed > 0 && results.some(r => r.verdict === 'passed') && h('label', {class: 'box'}, only, ' hide passed')),
    wide(table), left);

  const seeds = seedRows.length > 0 || new Set(results.map(r => r.file + r.profile + r.compared)).size < results.length;
  const silent = results.filter((r, i) => r.had_events && !r.exploration && !$(`history-${i + 1}`)).length;
  const seedRowOf = new Map(seedRows.flatMap(seedRow => seedRow.places.map(place => [place, seedRow])));
  const stopped = new Set((about.only_stopped ?? []).map(place => results[place - 1]));
  /** @param {{verdict: string}} r */
  const rank = r => r.verdict === 'passed' ? 3 : stopped.has(r) ? 2 : r.verdict === 'failed' ? 0 : 1;
  const filesByName = Map.groupBy(new Set(results.map(r => r.file)), file => nameOf({file}));
  // Only the rows that passed stand under their directory, so the others need a path to tell equal names apart.
  const needsPath = r => r.verdict !== 'passed' && filesByName.get(nameOf(r)).length > 1;
  const profiles = new Set(results.map(r => r.profile)).size > 1;
  return () => {
    const at = address(), matches = matcherOf(at.find ?? '');
    if (find.value !== (at.find ?? '')) find.value = at.find ?? '';
    only.checked = at.only === 'failed';
    const found = results.map((r, i) => [r, i + 1])
      .filter(([r, i]) => (!only.checked || r.verdict !== 'passed') && matches(r, i))
      .sort(([a], [b]) => rank(a) - rank(b));
    // Seeds with the same verdict are one row, unless somebody looks for them. The entries tell them apart.
    const seedsOf = place => at.find ? undefined : seedRowOf.get(place);
    const rows = found.filter(([, place]) => (seedsOf(place)?.places[0] ?? place) === place);
    const body = h('tbody');
    let folder = '';
    for (const [r, i] of rows.slice(0, listed)) {
      const seedRow = seedsOf(i), headline = headlineOf(r, i);
      const where = ['Did not pass', 'Did not pass', 'Stopped', r.file.split('/').slice(0, -1).join('/')][rank(r)];
      if (where !== folder) body.append(row(h('th', {colspan: 6, scope: 'rowgroup'}, where || 'Passed')));
      folder = where;
      body.append(row(
        h('td', {}, verdict(r.verdict), bugMark(seedRow ?? headline), r.incomplete && h('div', {class: 'soft'}, 'incomplete')),
        h('td', {}, h('a', {href: `#run=${i}`}, nameOf(r)), needsPath(r) && h('div', {}, code(r.file)), r.compared && h('div', {}, code(r.compared.join(' '))), h('div', {class: 'soft extra'}, r.about)),
        h('td', {class: 'what'}, whatHappened(r, headline, seedRow)),
        profiles && h('td', {}, r.profile), seeds && h('td', {class: 'num'}, r.seed, seedRow && ', …')));
    }
    table.replaceChildren(h('thead', {}, row(...['', 'Scenario', 'What happened', profiles && 'Profile', seeds && 'Seed'].filter(t => t !== false).map(t => h(t ? 'th' : 'td', {class: t === 'Seed' && 'num'}, t)))), body);
    table.hidden = !rows.length;
    left.replaceChildren(
      rows.length ? '' : `No result${only.checked ? ' that did not pass' : ''} matches “${at.find ?? ''}”. `,
      rows.length > listed ? `Showing the first ${listed} of ${number(rows.length)}; use Find to see the rest. ` : '',
      rows.length < found.length ? 'To list runs individually, search for any word, or for a seed as in “seed 7”. ' : '',
      about.results > results.length ? `To stay small, this page omits ${many(about.results - results.length, 'result')} from this list. ` : '',
      about.omitted_entries ? `It has no room for ${number(about.omitted_entries)} of the entries; the text report has all. ` : '',
      silent ? `For ${many(silent, 'run')}, this page has only the metrics, and not the events.` : '');
  };
}
