'use strict';
// One exploration: its possible outcomes, and the order of steps that leads to the chosen one.

/**
 * @typedef {{schedule: string, verdict?: string, known_bugs?: string[], forbidden?: boolean, steps?: object[], observed?: object}} Explored
 */

/**
 * Lists the outcomes: first the failing ones, then known bugs, then other expected failures. A schedule
 * that breaks an invariant is listed too, though its outcome may be a good one.
 * @param {{checks: Explored[], exploration: {outcomes: Explored[]}}} r
 */
function outcomesOf({checks, exploration: {outcomes}}) {
  const failed = checks.filter(c => c.schedule && c.verdict === 'failed');
  const expected = checks.filter(c => c.schedule && c.verdict === 'expected failure');
  const known = expected.filter(c => c.known_bugs?.length);
  /** @type {(list: Explored[], one: Explored) => boolean} */
  const hasSchedule = (list, one) => list.some(other => other.schedule === one.schedule);

  /** @type {Explored[]} */
  const broken = [];
  for (const c of [...failed, ...expected]) {
    if (c.steps || !hasSchedule([...broken, ...outcomes], c)) broken.push({...c, observed: {}});
  }

  const all = [...broken, ...outcomes].map(o => {
    const fails = o.forbidden || hasSchedule(failed, o);
    return {...o, fails, knownBug: !fails && hasSchedule(known, o), expected: !fails && hasSchedule(expected, o)};
  });
  return all.sort((a, b) => +b.fails - +a.fails || +b.knownBug - +a.knownBug || +b.expected - +a.expected);
}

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
  const e = r.exploration, names = Object.keys(e.outcomes[0]?.observed ?? {});
  const outcomes = outcomesOf(r);
  const short = outcomes.every(o => o.schedule.length < 90);
  const table = h('table', {id: 'outcomes'}), order = h('div', {id: 'order'}), note = h('p', {class: 'soft'});
  const exchanged = e.exchanged ? ` ${e.executed.toLocaleString('en-GB')} were executed, exchanging ${e.exchanged.map(actors => actors.join(', ')).join('; ')}.` : '';
  const covered = e.covered ? [' ', code(e.covered.flags), ' selects the complete bound.'] : [];
  main.replaceChildren(...heading(r), ...warnings(r), h('p', {class: 'soft'}, `Coverage: ${e.orders}.${exchanged}`, ...covered), wide(table), note, order, ...searchTable(e), ...checks(r.checks), ...notes(r));

  return () => {
    const chosen = within(+address().outcome || 1, 1, outcomes.length), o = outcomes[chosen - 1];
    table.replaceChildren(
      h('thead', {}, row(h('th', {}, 'Outcome'), names.map(n => h('th', {class: 'num'}, breakable(e.observes?.[n] ?? n))), h('th', {class: 'num'}, 'Schedules'), short && h('th', {}, 'Shortest schedule'))),
      h('tbody', {}, outcomes.map((o, i) => {
        const expected = o.knownBug ? 'known bug' : 'expected failure';
        const allowed = [o.expected && expected, o.required && 'required'].filter(Boolean).join(', ') || 'allowed';
        const kind = o.fails ? h('span', {class: 'fault'}, o.forbidden ? '✕ forbidden' : '✕ failed invariant') : allowed;
        const tr = row(h('td', {class: 'verdict'}, h('a', {id: `outcome-${i + 1}`, href: link({outcome: i + 1, step: undefined, part: undefined}), 'aria-current': i + 1 === chosen && 'true'}, kind),
          knownBugsIn(r, o.schedule).map(text => h('div', {class: 'statement'}, text))),
          names.map(n => h('td', {class: 'num'}, String(o.observed[n] ?? '–'))), h('td', {class: 'num'}, o.schedules ? o.schedules.toLocaleString('en-GB') : '–'), short && h('td', {}, code(o.schedule)));
        tr.className = i + 1 === chosen ? 'current' : '';
        return tr;
      })));
    labelled(table);
    table.hidden = !o;
    if (!o) return;
    const schedule = o.steps && schedules[o.schedule] || {rows: []};
    drawOrder(order, r, o, schedule);
    note.textContent = 'Below is the shortest schedule for the selected outcome. Time runs downward, with one lane per thread and one row per step.'
      + (outcomes.some(one => !one.schedules) ? ' A row of the table without values is one schedule that breaks an invariant. It is also counted in the row of its outcome, and schedules of other rows may break that invariant too.' : '')
      + (schedule.rows.some(s => s.lag_begins) ? ' A node’s lane is shaded during its registration lag: searches read the new state, but its listeners have not finished.' : '');
  };
}

// searchTable lists the groups and limits that each search met in any schedule.
const searchTable = e => !e.searches ? [] : [h('h2', {}, 'Searches'), wide(h('table', {id: 'met'}, h('thead', {}, row(h('th', {}, 'Search'), h('th', {}, 'Group and limit'))),
  h('tbody', {}, e.searches.map(s => row(h('td', {}, code(s.name)), h('td', {}, s.met?.map((m, i) => h('div', {}, i > 0 && 'or ', m.description)) ?? '–'))))))];

function drawOrder(order, r, o, {rows, lanes, steps}) {
  const repeat = [h('h3', {}, 'Replay this schedule'), command(`${r.repeat.replace(/ --(schedules?|preemptions|preemptions-anywhere) ('[^']*'|\S+)/g, '')} --schedule '${o.schedule}'`)];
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
