'use strict';
// Elements and formats that the result pages and the live page share.

/** @param {string} id */
const $ = id => /** @type {HTMLElement} */ (document.getElementById(id));

/**
 * Makes an element: h('a', {href: '#'}, 'text', another). Strings become text, never markup.
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Record<string, unknown>} attributes
 * @param {...unknown} children nodes, text and nested lists; null, undefined and false are left out
 * @returns {HTMLElementTagNameMap[Tag]}
 */
function h(tag, attributes = {}, ...children) {
  const e = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (name.startsWith('on')) Object.assign(e, {[name]: value});
    else if (value !== false && value !== undefined && value !== null) e.setAttribute(name, value === true ? '' : String(value));
  }
  e.append(.../** @type {(Node | string)[]} */ (children.flat(Infinity).filter(c => c !== null && c !== undefined && c !== false)));
  return e;
}

/** @param {string} text a long name, which may break after each underscore */
const breakable = text => String(text).split('_').flatMap((part, i) => i ? ['_', h('wbr'), part] : part);

/** @param {string} text */
const code = text => h('code', {}, breakable(text));

/**
 * Holds a table that may be wider than a phone: then keys can scroll it.
 * @param {...unknown} children
 */
const wide = (...children) => scrollable(h('div', {class: 'wide'}, children));

/**
 * Lets keys scroll an element while its content does not fit.
 * @param {HTMLElement} box
 */
function scrollable(box) {
  const overflows = () => box.scrollWidth > box.clientWidth || box.scrollHeight > box.clientHeight;
  new ResizeObserver(() => overflows() || box === document.activeElement ? box.tabIndex = 0 : box.removeAttribute('tabindex')).observe(box);
  return box;
}

/**
 * Limits an element to some lines until it is clicked or focused. It then stays whole, since shrinking
 * would move the target of the next click.
 * @param {HTMLElement} box
 * @param {number} lines
 */
function limitLines(box, lines) {
  scrollable(box).classList.add('limited');
  box.style.setProperty('--lines', String(lines));
  box.onfocus = () => box.classList.remove('limited');
}

/** @param {...unknown} cells */
const row = (...cells) => h('tr', {}, ...cells);

/** @param {number} n */
const number = n => n.toLocaleString('en-GB');

/** @type {(n: number, noun: string) => string} */
const many = (n, noun) => `${number(n)} ${noun}${n === 1 ? '' : 's'}`;

/** @param {string} text */
const capitalized = text => text[0].toUpperCase() + text.slice(1);

/** @param {number} [ms] */
function time(ms) {
  if (ms === undefined) return '–';
  return ms < 1000 ? `${+ms.toPrecision(3)} ms` : `${+(ms / 1000).toPrecision(3)} s`;
}

/** @param {string} name of a custom property */
const css = name => getComputedStyle(document.documentElement).getPropertyValue(name).trim();

/**
 * Gives each cell of a table the heading of its column, unless it has a label. On a phone, the style sheet
 * then shows a row as a block of labelled values, so that no column is out of sight.
 * @param {HTMLTableElement} table
 */
function labelled(table) {
  const headings = [...table.tHead?.rows[0].cells ?? []].flatMap(cell => new Array(cell.colSpan).fill(cell.textContent));
  const coveredUntil = headings.map(() => 0);                // by column: the first row below a cell that spans rows
  [...table.tBodies[0].rows].forEach((tr, y) => {
    let x = 0;
    for (const cell of tr.cells) {
      while (coveredUntil[x] > y) x++;
      if (cell.colSpan === 1 && headings[x]) cell.dataset.label ??= headings[x];
      coveredUntil[x] = y + cell.rowSpan;
      x += cell.colSpan;
    }
  });
  table.classList.add('labelled');
  return table;
}
