'use strict';
// What each step of a run did. The result has the sentences.

/**
 * @typedef {{at?: number, action: string, results?: string[], lag?: number, unmet?: boolean, first_failure?: boolean}} StepRow
 */

/** A longer table starts with only this many rows, around its first failure. */
const shownSteps = 24;

/**
 * Lists the steps, with the rows of a registration lag shaded. It returns nothing for a run with loads.
 * @param {{step_rows?: StepRow[]}} r
 */
function stepRows({step_rows: steps = []}) {
  if (!steps.length) return [];
  const failure = steps.findIndex(s => s.first_failure);
  const from = Math.max(0, Math.min(failure - shownSteps / 2, steps.length - shownSteps));
  let lags = 0;
  const rows = steps.map(({at, action, results = [], lag = 0, unmet}, i) => {
    lags += lag;
    return h('tr', {class: (lags > 0 || lag < 0) && 'lag', hidden: i < from || i >= from + shownSteps},
      h('td', {class: 'num'}, at === undefined ? '–' : `${+at.toFixed(3)} s`),
      h('td', {class: unmet && 'fault'}, unmet && '✕ ', lag ? h('b', {}, action) : code(action)),
      h('td', {}, results.map(text => h('div', {}, breakable(text)))));
  });
  const head = row(h('th', {class: 'num'}, 'At'), h('th', {}, 'Step'), h('th', {}, 'Result'));
  const showAll = h('button', {hidden: steps.length <= shownSteps}, `Show all ${number(steps.length)} rows`);
  showAll.onclick = () => {
    for (const tr of rows) tr.hidden = false;
    showAll.remove();
  };
  const table = h('table', {id: 'step-rows'}, h('thead', {}, head), h('tbody', {}, rows));
  return [h('h2', {}, 'Steps'), wide(table), showAll];
}
