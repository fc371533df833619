'use strict';
// One exploration: the table of outcomes from race.go, and the order of steps that leads to the chosen one.

/**
 * Returns the address of a row. A step has a row for each thread that ran in it, and `part` counts these from 1.
 * @param {{number: number}[]} rows
 * @param {{number: number}} one
 */
function addressOfRow(rows, one) {
  const parts = rows.filter(s => s.number === one.number);
  return {step: one.number, part: parts.length > 1 ? parts.indexOf(one) + 1 : undefined};
}

/**
 * Returns the index of the row that the address names. The default is where it goes wrong, or else the end.
 * @param {{number: number, wrong?: object}[]} rows
 */
function addressedRow(rows) {
  const {step, part} = address();
  if (!step) {
    const wrong = rows.findIndex(s => s.wrong);
    return wrong >= 0 ? wrong : rows.length - 1;
  }
  const named = rows.filter(s => s.number === +step)[+part - 1];
  return named ? rows.indexOf(named) : Math.max(0, rows.findLastIndex(s => s.number <= +step));
}

async function showRace(main, r, number) {
  const schedules = await timelineOf(number) ?? {};
  const e = r.exploration, {coverage, headings, rows, shows_schedules: short, note: aboutRows} = r.race;
  const table = h('table', {id: 'outcomes'}), order = h('div', {id: 'order'}), note = h('p', {class: 'soft'});
  const covered = e.covered ? [' ', code(e.covered.flags), ' selects the complete bound.'] : [];
  main.replaceChildren(...heading(r), ...warnings(r), h('p', {class: 'soft'}, coverage, ...covered), wide(table), note, order, ...metTable(e), ...checks(r.checks), ...notes(r));

  return () => {
    const chosen = within(+address().outcome || 1, 1, rows.length), o = rows[chosen - 1];
    table.replaceChildren(
      h('thead', {}, row(h('th', {}, 'Outcome'), headings.map(text => h('th', {class: 'num'}, breakable(text))), short && h('th', {}, 'Shortest schedule'))),
      h('tbody', {}, rows.map(({label, fails, cells, schedule}, i) => h('tr', {class: i + 1 === chosen && 'current'},
        h('td', {class: 'verdict'},
          h('a', {id: `outcome-${i + 1}`, href: link({outcome: i + 1, step: undefined, part: undefined}), 'aria-current': i + 1 === chosen && 'true'},
            fails ? h('span', {class: 'fault'}, `✕ ${label}`) : label),
          knownBugsIn(r, schedule).map(text => h('div', {class: 'statement'}, text))),
        cells.map(text => h('td', {class: 'num'}, text)), short && h('td', {}, code(schedule))))));
    labelled(table);
    table.hidden = !o;
    if (!o) return;
    const schedule = schedules[o.schedule] ?? {rows: []};
    drawOrder(order, r, o, schedule);
    note.textContent = aboutRows
      + (schedule.rows.some(s => s.lag_begins) ? ' A node’s lane is shaded during its registration lag: searches read the new state, but its listeners have not finished.' : '');
  };
}

// metTable lists the groups and limits that each search met in any schedule.
const metTable = e => !e.searches ? [] : [h('h2', {}, 'Searches'), wide(h('table', {id: 'met'}, h('thead', {}, row(h('th', {}, 'Search'), h('th', {}, 'Group and limit'))),
  h('tbody', {}, e.searches.map(s => row(h('td', {}, code(s.name)), h('td', {}, s.met?.map((m, i) => h('div', {}, i > 0 && 'or ', m.description)) ?? '–'))))))];

function drawOrder(order, r, o, {rows, lanes, steps}) {
  const repeat = [h('h3', {}, o.repeat ? 'Replay this schedule' : 'Repeat the exploration'), command(o.repeat ?? r.repeat)];
  moves = by => {
    const to = rows[addressedRow(rows) + by];                // A second key can come before the page is redrawn.
    if (to) go(addressOfRow(rows, to));
  };
  if (!rows.length) {
    order.replaceChildren(h('p', {}, 'The result does not include the steps for this outcome. Run the command below to see them.'), h('div', {}, repeat));
    return;
  }
  const at = addressedRow(rows);
  const current = rows[at], focused = document.activeElement?.closest('#steps');
  order.replaceChildren(
    picture(rows, lanes.map(l => ({...l, label: l.id})), at, s => link(addressOfRow(rows, s))),
    h('div', {id: 'side'},
      h('div', {id: 'node'},
        h('nav', {}, stepButtons(at, rows.length),
          h('span', {class: 'soft', 'aria-live': 'polite'}, `Step ${current.number} of ${steps}`), h('span', {class: 'soft extra'}, 'keys ← →')),
        current.violation && h('p', {class: 'fault'}, '✕ ', current.violation),
        panel(current.panel)),
      h('p', {id: 'trace', class: 'soft'}, 'Trace: ', code(current.trace.join(', '))),
      repeat));
  if (address().step || focused) {
    const now = order.querySelector('[aria-current]');
    if (focused) now.focus({preventScroll: true});
    now.scrollIntoView({block: 'nearest'});
  }
}
