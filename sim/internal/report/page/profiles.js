'use strict';
// The files that ran under several profiles: each known bug beside its fix, and the steps side by side.

/**
 * These types are the JSON of profiles.go.
 * @typedef {{text: string, bad?: boolean}} ProfileCell
 * @typedef {{at?: string, label: string, cells: ProfileCell[]}} ProfileRow
 * @typedef {{profile: string, verdict: string, place: number}} ProfileColumn
 * @typedef {{file: string, detail?: string, columns: ProfileColumn[], bugs?: ProfileRow[], rows?: ProfileRow[], footer?: string}} ProfileTable
 */

/** @param {ProfileTable} table */
function profileTable({file, detail, columns, bugs = [], rows = [], footer}) {
  /** @param {ProfileRow} one */
  const cellsOf = ({cells}) => cells.map(({text, bad}) =>
    h('td', {colspan: cells.length === 1 && columns.length, class: bad ? 'fault' : cells.length === 1 && 'soft'},
      cells.length === 1 && text && (columns.length === 2 ? 'both: ' : 'all: '), breakable(text)));
  /** @param {ProfileColumn} column */
  const heading = ({profile, verdict: word, place}) =>
    h('th', {scope: 'col'}, place ? h('a', {href: `#run=${place}`}, profile) : profile, word !== 'passed' && [' ', verdict(word)]);

  return wide(h('table', {class: 'side-by-side', style: `--profiles: ${columns.length}`},
    h('colgroup', {}, h('col', {class: 'at'}), h('col', {class: 'step'})),
    h('thead', {}, row(h('th', {colspan: 2}, code(file), detail && ` (${detail})`), columns.map(heading))),
    h('tbody', {},
      bugs.map(bug => h('tr', {class: 'bug'}, h('th', {colspan: 2, scope: 'row'}, capitalized(bug.label), '.'), cellsOf(bug))),
      rows.map(step => h('tr', {class: step.cells.length > 1 && 'differs'}, h('td', {class: 'at'}, step.at), h('td', {}, code(step.label)), cellsOf(step))),
      footer && row(h('td', {colspan: 2}), h('td', {colspan: columns.length, class: 'soft'}, footer)))));
}

/** @param {{tables?: ProfileTable[], omitted?: number}} profiles */
const profileTables = ({tables = [], omitted = 0}) => [
  ...tables.map(profileTable),
  ...omitted ? [h('p', {class: 'soft'}, `This page has no room for ${many(omitted, 'more table')} of this kind. The comparisons below have the differences.`)] : [],
];
