'use strict';
// Draws the tables and totals of searches that package report has filled, for the result pages and the live page.

/**
 * These types are the JSON of page_tables.go and page_totals.go in package report.
 * @typedef {{columns: {heading: string, kind?: 'number' | 'name'}[], rows: string[][]}} SearchTable
 * @typedef {{label: string, value: string, detail?: string, bad?: boolean}} Figure
 * @typedef {{numbers: Figure[], causes?: Figure[]}} Totals
 */

/**
 * @param {SearchTable} table
 * @param {string} [id]
 */
function searchTable({columns, rows}, id) {
  /** @type {(text: string, i: number, all: string[]) => HTMLElement} */
  const cell = (text, i, all) => {
    if (i === all.length - 1 && all.length < columns.length) return h('td', {colspan: columns.length - i}, h('b', {}, text));
    if (columns[i].kind === 'name') return h('td', {}, text && code(text));
    return h('td', {class: columns[i].kind === 'number' && 'num'}, text.split('\n').map((line, n) => [n > 0 && h('br'), line]));
  };
  const heads = columns.map(({heading, kind}) => h('th', {class: kind === 'number' && 'num'}, heading));
  return labelled(h('table', {id}, h('thead', {}, row(heads)), h('tbody', {}, rows.map(texts => row(texts.map(cell))))));
}

/**
 * Shows a few numbers in large type, and what decided the 429s and the errors.
 * @param {Totals} totals
 */
const totalsBlock = ({numbers, causes}) => [
  h('dl', {class: 'numbers'}, numbers.map(({label, value, detail, bad}) =>
    h('div', {}, h('dt', {}, label), h('dd', {class: bad && 'fault'}, value, detail && h('span', {class: 'soft'}, ' ', detail))))),
  causes && h('p', {class: 'causes'}, causes.map(({label, value}, i) => [i > 0 && ' ', `${label}: `, h('b', {}, value), '.'])),
];
