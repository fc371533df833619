'use strict';
// The page of one run. Its charts are in run_charts.js, and its rows in run_steps.js.

async function showRun(main, r, number) {
  const stored = await timelineOf(number), timeline = stored?.rows && stored;
  const curves = h('div'), story = h('div'), filters = h('div', {class: 'filters'});
  const steps = h('details', {id: 'step-by-step', open: !r.run.load_table || !timeline}, h('summary', {}, h('h2', {}, 'Step by step')), filters, story);
  main.replaceChildren(...runSummary(r, timeline), h('section', {}, loadTable(r.run), remoteTable(r.run)), ...timelineTable(r.run),
    curves, steps, h('h2', {}, 'Replay this run'), ...command(r.repeat, r.replay_caveat));
  if (!timeline) {
    story.append(h('p', {}, whyNoRows(r, stored)));
    filters.remove();
    drawCurves(curves, r.run, undefined, {});
    return () => {};
  }
  const choices = {
    node: [...timeline.clients, ...timeline.rows].map(x => x.node), user: timeline.clients.map(c => c.user), group: timeline.clients.map(c => c.group),
  };
  const selects = Object.entries(choices).map(([name, values]) => {
    const select = h('select', {onchange: () => go({[name]: select.value, at: undefined, step: undefined})}, h('option', {value: ''}, 'all'), [...new Set(values)].filter(Boolean).sort().map(v => h('option', {}, v)));
    filters.append(h('label', {}, name[0].toUpperCase() + name.slice(1), select));
    return [name, select];
  });
  const from = h('input', {type: 'number', step: 'any', onchange: () => go({at: from.value, step: undefined})});
  filters.append(h('label', {}, 'Start time (s)', from));

  let drawn;
  return () => {
    const at = address();
    for (const [name, select] of selects) select.value = at[name] ?? '';
    if (['at', 'step', ...Object.keys(choices)].some(name => at[name])) steps.open = true;
    const key = selects.map(([name]) => at[name]).join('\n');
    if (key !== drawn) {
      drawn = key;
      drawCurves(curves, r.run, timeline, at);
    }
    from.value = +drawSteps(story, timeline, at).toFixed(4);
  };
}

/**
 * Says why a run's page has no rows, and how to get them.
 * @param {{had_events: boolean}} r
 * @param {{error: string} | null} stored what the page has instead of the run's timeline
 */
function whyNoRows(r, stored) {
  const advice = 'To get a page for this run alone, add --out to the command below.';
  if (stored) return `This run’s history cannot be read: ${stored.error}. ${advice}`;
  return r.had_events ? `This page does not have this run’s events. ${advice}` : 'No events were recorded.';
}

/**
 * Returns the top of a run's page, down to its notes. Above the chart of a failed run, every part has a
 * bounded height, so that the chart is on the first screen. A run with too few searches for a chart has
 * its steps there.
 * @param {{run: Run}} r
 * @param {RunTimeline | undefined} timeline
 */
function runSummary(r, timeline) {
  const failed = r.checks.filter(c => c.verdict === 'failed'), head = h('div', {}, heading(r));
  const charts = overviewCharts(r, timeline), overview = h('div', {id: 'overview'}, charts, changeList((timeline ?? r.run).axis));
  const numbers = h('div', {}, r.run.totals && totalsBlock(r.run.totals)), warned = warnings(r);
  if (!failed.length) {
    return [head, ...warned, ...drawnTable(r), ...stepRows(r), numbers, overview, ...fullBuckets(r.run), h('section', {}, checks(r.checks), notes(r))];
  }

  const failures = failedChecks(failed, warned);
  if (charts.length) {
    head.querySelectorAll('h1, #subtitle').forEach(box => limitLines(box, box.matches('h1') ? 3 : 2));
    const shown = failures.querySelector('tbody'), linesEach = Math.floor(failureLines / shown.rows.length);
    shown.querySelectorAll('td > div').forEach(box => limitLines(box, linesEach));
  }
  const details = charts.length
    ? [overview, numbers, ...warned, ...fullBuckets(r.run), ...drawnTable(r), ...stepRows(r)]
    : [...warned, ...drawnTable(r), ...stepRows(r), numbers, overview, ...fullBuckets(r.run)];
  return [head, failures, ...details, h('section', {}, checks(r.checks.filter(c => c.verdict !== 'failed'), 'Other checks'), notes(r))];
}

// remoteTable lists the remote clusters, with what their own groups throttled.
function remoteTable({remotes}) {
  if (!remotes) return [];
  const anyThrottled = remotes.some(x => x.throttled > 0);
  return [h('h2', {}, 'Remote clusters'), wide(h('table', {},
    h('thead', {}, row(h('th', {}, 'Alias'), h('th', {}, 'Nodes'), anyThrottled && h('th', {class: 'num'}, 'Throttled there'))),
    h('tbody', {}, remotes.map(x => row(h('td', {}, code(x.alias)), h('td', {}, x.nodes.join(', ')), anyThrottled && h('td', {class: 'num'}, number(x.throttled))))))),
  h('p', {class: 'soft'}, 'Below, ', code('NAME@' + remotes[0].alias), ' is the part of a search that runs there.')];
}
