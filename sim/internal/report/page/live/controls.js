'use strict';
// The forms. Each has, folded, the curl equivalent of what it would send.

/** @type {Record<string, (fields: Record<string, string>) => Command>} the command of each form, by its id */
const formCommands = {
  limit: limitCommand,
  burst: fields => ['burst', {...fields, searches: Number(fields.searches)}],
  load: fields => ['load', fields],
  fault: ({command, node, ...others}) => [command, ['partition', 'slow'].includes(command) ? {sides: [[node], ['rest']], ...others} : {node, ...others}],
};

/** @type {Group[]} as of the latest status */
let currentGroups = [];

/** What "Per" is for a new group. */
let defaultBy = 'username';

/** What each group was last limited by. The cluster forgets that with the limit, but the user has not changed it. @type {Map<string, string>} */
const lastBy = new Map();

/** What the user has chosen under "Per" and not sent yet, and the group that the form named then. @type {{by: string, group: string} | undefined} */
let chosenBy;

/** @param {Group} group */
const isLimited = group => group.node_limit > 0 || group.shared_limit > 0;

/**
 * A node limit of 0 alone removes a shared limit too. So if that is all that the group has, it is sent along.
 * @param {Record<string, string>} fields
 * @returns {Command}
 */
function limitCommand(fields) {
  const current = currentGroups.find(g => g.name === fields.group), node_limit = Number(fields.node_limit);
  const kept = node_limit === 0 && current?.node_limit === 0 && !limitField('node_limit').dataset.edited && current.shared_limit;
  if (node_limit === 0 && !kept) return ['limit', {group: fields.group, node_limit, must_exist: true}];
  return ['limit', {...fields, node_limit, shared_limit: kept || undefined}];
}

/** @param {string} name */
const limitField = name => /** @type {HTMLInputElement} */ (document.querySelector(`#limit [name=${name}]`));

/** Puts the current values of the named group, or the defaults for a new one, into the fields that the user has not edited. */
function fillLimitForm() {
  const group = limitField('group'), userGroups = currentGroups.filter(g => !g.demo);
  if (!group.dataset.edited) group.value = (userGroups.find(g => g.name === group.value) ?? userGroups.find(isLimited) ?? userGroups[0])?.name ?? group.defaultValue;
  const current = currentGroups.find(g => g.name === typedIn(group));
  const limit = limitField('node_limit'), shown = String(current?.node_limit ?? limit.defaultValue);
  if (!limit.dataset.edited && limit.value !== shown) limit.value = shown;

  // A choice that was made for another group must not change what this one is limited by.
  const name = typedIn(group), chosen = chosenBy?.group === name || !lastBy.has(name) ? chosenBy?.by : undefined;
  const by = chosen ?? lastBy.get(name) ?? current?.by ?? defaultBy;
  if (limitField('by').value !== by) limitField('by').value = by;
}

/**
 * Returns what a field has, without the spaces around it that a user types or pastes by accident. The nodes accept
 * such spaces in a name, so the exact name of an existing group stays as it is.
 * @param {HTMLInputElement | HTMLSelectElement} field
 */
function typedIn(field) {
  const isExact = field instanceof HTMLSelectElement || field.name === 'group' && currentGroups.some(g => g.name === field.value);
  return isExact ? field.value : field.value.trim();
}

/**
 * Returns the fields that are visible and filled in.
 * @param {HTMLFormElement} form
 */
function fieldsOf(form) {
  const fields = [...form.querySelectorAll('select'), ...form.querySelectorAll('input')];
  return Object.fromEntries(fields.filter(f => typedIn(f) && !f.closest('[hidden]')).map(f => [f.name, typedIn(f)]));
}

/** @param {HTMLFormElement} form */
const commandOf = form => formCommands[form.id](fieldsOf(form));

/** @param {HTMLFormElement} form */
function refreshForm(form) {
  if (form.id === 'limit') fillLimitForm();
  const {command} = fieldsOf(form);
  for (const label of form.querySelectorAll('label')) label.hidden = label.dataset.commands?.split(' ').includes(command) === false;
  const [preview] = form.querySelectorAll('pre');
  const text = curlOf(commandOf(form));
  if (preview.textContent !== text) preview.textContent = text;
}

/**
 * Sets the options of a list. What the user has chosen or sent stays chosen, even if it no longer exists. Otherwise
 * the next command would go to another group or node without notice.
 * @param {string} id
 * @param {string[]} values '' stands for a group that the rules assign
 */
function setOptions(id, values) {
  const list = $(id), {chosen} = list.dataset;
  const options = values.map(value => h('option', {value}, nameText(value) || '(use rules)'));
  if (chosen !== undefined && !values.includes(chosen)) options.push(h('option', {value: chosen}, `(missing) ${nameText(chosen)}`));
  if (options.length === list.children.length && options.every((option, i) => option.isEqualNode(list.children[i]))) return;
  list.replaceChildren(...options);
  for (const option of options.filter(o => o.value === chosen)) option.selected = true;
}

/** @param {ClusterStatus} status */
function refreshControls(status) {
  const nodes = status.nodes.map(n => n.name);
  currentGroups = groupsOf(status);
  defaultBy = status.page.no_principals ? 'group' : 'username';
  for (const g of currentGroups.filter(isLimited)) lastBy.set(g.name, g.by);
  const groups = currentGroups.filter(g => !g.demo).map(g => g.name);
  const demoGroups = currentGroups.filter(g => g.demo).map(g => g.name);   // They come last, so that they are never the default.
  setOptions('burst-node', nodes);
  setOptions('fault-node', [...nodes, 'leader', 'all']);
  setOptions('burst-group', [...groups, '', ...demoGroups]);
  setOptions('load-group', [...groups, '', ...demoGroups]);
  setOptions('group-names', groups);
  $('tour-first').hidden = !status.page.has_late_limit;
  $('no-faults').hidden = status.allow_faults;
  for (const part of document.querySelectorAll('.needs-faults')) part.toggleAttribute('disabled', !status.allow_faults);
  for (const form of document.forms) refreshForm(form);
}

/**
 * Makes a double click on any button count once. The second click would inject another fault, stop the load that the
 * first has started, or hit a button that has moved under the pointer.
 */
function ignoreDoubleClicks() {
  addEventListener('click', event => {
    const isOnButton = /** @type {Element} */ (event.target).closest('button');
    if (event.detail <= 1 || !isOnButton) return;
    event.preventDefault();
    event.stopPropagation();
  }, {capture: true});
}

function connectForms() {
  $('fault-step').dataset.chosen = 'applier.published';
  setOptions('fault-step', about.steps);
  setOptions('limit-by', [...about.throttling.attributes.map(a => a.key), 'group']);
  for (const select of document.querySelectorAll('select')) {
    select.oninput = () => { select.dataset.chosen = select.value; };
  }
  for (const form of document.forms) {
    form.oninput = event => {
      const field = /** @type {HTMLInputElement} */ (event.target);
      field.dataset.edited = 'true';
      if (form.id === 'limit') limitField('group').dataset.edited = 'true';          // A typed limit must not move to another group.
      if (field === limitField('by')) chosenBy = {by: field.value, group: typedIn(limitField('group'))};
      refreshForm(form);
    };
    form.onsubmit = async event => {
      event.preventDefault();
      // A group or node that a command was sent to counts as chosen, even if it was only the default.
      for (const select of form.querySelectorAll('select')) {
        if (select.value && form.id !== 'limit') select.dataset.chosen = select.value;
      }
      if (form.id === 'load') return toggleLoad(form);
      const command = commandOf(form), done = await sendAndShow(command, form.querySelectorAll('output')[0]);
      // The form follows the group again, unless the user has typed on while the command was pending.
      if (done && form.id === 'limit' && curlOf(command) === curlOf(commandOf(form))) {
        lastBy.set(typedIn(limitField('group')), limitField('by').value);
        delete limitField('node_limit').dataset.edited;
        chosenBy = undefined;
      }
    };
  }
}
