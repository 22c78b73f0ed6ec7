import { button, byId, fill, h, route, say } from './shared/dom.js';

export const ROWS_MAX = 25;
const RELOAD_MS_MIN = 3000;

export const code = text => h('code', {}, text);
export const card = (title, ...content) => h('section', { class: 'card stack' }, title && h('h2', {}, title), content);
export const heading = (title, text) => h('div', {}, h('h1', {}, title), h('p', { class: 'muted' }, text));
export const empty = text => h('p', { class: 'empty' }, text);

const tableOf = layout => (name, columns, rows, ifEmpty) => !rows.length ? empty(ifEmpty)
  : h('div', { class: `scroll ${layout}`, tabindex: 0, role: 'group', 'aria-label': name }, h('table', {},
    h('thead', {}, h('tr', {}, columns.map(column => h('th', { scope: 'col' }, column)))),
    h('tbody', {}, rows.map(cells => h('tr', {}, cells.map((cell, i) => h('td', { 'data-label': columns[i] }, h('div', {}, cell))))))));

/** Where room is short, each cell gets a line of its own. */
export const table = tableOf('stacking');
/** For entries that open. Where room is short, only the first two columns stay. */
export const listing = tableOf('listing');
export const noMatch = (noun, prefix) => prefix ? `No ${noun} begins with ${prefix}.` : `No ${noun}s here yet.`;

// Replacing such content would drop the selection, or the click that has begun.
const isInUse = element => element.matches(':active')
  || (!getSelection().isCollapsed && getSelection().getRangeAt(0).intersectsNode(element));

/** Fills an element in the background, unless the user selects or presses something in it. */
export function refresh(element, ...children) {
  if (!isInUse(element)) fill(element, children);
}

export const hasUnsavedText = () => [...document.querySelectorAll('textarea')].some(area => area.value !== area.defaultValue);
export const mayDiscardText = () => !hasUnsavedText() || confirm('Discard the unsaved value?');

/** Makes an event handler that shows its failure. */
export const action = work => async event => {
  event?.preventDefault();
  say(byId('problem'), '');
  try {
    await work();
  } catch (error) {
    const isUnknown = error.status >= 500 || ['TimeoutError', 'TypeError'].includes(error.name);
    say(byId('problem'), error.message + (isUnknown ? '. If this was a change, its outcome is unknown.' : ''));
    byId('problem').scrollIntoView({ block: 'nearest' });
  }
};

/** Runs a change while nothing in an element can be typed or pressed. So no further change gets lost or sent twice. */
export async function whileLocked(element, work) {
  const focused = element.contains(document.activeElement) && document.activeElement;
  const controls = [...element.querySelectorAll(':enabled')];
  controls.forEach(control => { control.disabled = true; });
  element.ariaBusy = true;
  try {
    await work();
  } finally {
    controls.forEach(control => { control.disabled = false; });
    element.ariaBusy = null;
    if (focused && document.activeElement === document.body) focused.focus({ preventScroll: true });
  }
}

/** A list that loads one page at a time. load(cursor) returns its content, and the next cursor if more follows. */
export function pagedList(load) {
  const element = h('div', { class: 'stack' }, empty('Loading …'));
  let cursors = [undefined], latest = 0, reloadAt = 0, shownStamp;

  async function show(wanted = cursors, isBackground = false) {
    const own = ++latest;
    [cursors, reloadAt] = [wanted, Infinity];
    const { content, next } = await load(cursors.at(-1)).catch(error => {
      shownStamp = undefined;
      return { content: h('p', { class: 'notice bad' }, error.message) };
    });
    if (own !== latest) return;
    reloadAt = Date.now() + RELOAD_MS_MIN;
    if (isBackground && isInUse(element)) {
      shownStamp = undefined;
      return;
    }
    fill(element, content, (next != null || wanted.length > 1) && h('div', { class: 'row' },
      h('span', { class: 'muted grow' }, `Page ${wanted.length}`),
      button('Previous', () => show(wanted.slice(0, -1)), { disabled: wanted.length === 1 }),
      button('Next', () => show([...wanted, next]), { disabled: next == null })));
  }

  return {
    element,
    reload: () => show(),
    restart: () => show([undefined]),
    /** Loads again if the stamp has changed. So an idle cluster gets no requests. */
    follow(stamp) {
      if (stamp === shownStamp || Date.now() < reloadAt) return;
      shownStamp = stamp;
      show(cursors, true);
    },
  };
}

/** Pages for entries that are loaded already. show(places) returns the content for the places of one page. */
export function pagesOf(count, show) {
  const list = pagedList(async (from = 0) => ({
    next: from + ROWS_MAX < count ? from + ROWS_MAX : null,
    content: show(Array.from({ length: Math.min(ROWS_MAX, count - from) }, (_, i) => from + i)),
  }));
  list.reload();
  return list.element;
}

/** The address of a page with these parameters. Empty ones are left out. */
export function linkTo(parameters, page = route().page) {
  const query = new URLSearchParams(Object.entries(parameters).filter(([, value]) => value)).toString();
  return `#${page}${query && '?'}${query.replaceAll('%2F', '/')}`;
}

/** The present address with some parameters replaced. */
export const linkWith = parameters => linkTo({ ...Object.fromEntries(route().parameters), ...parameters });

/**
 * A form for a prefix, which the address has too. Its property submitted is the prefix in use, and show() sets it.
 * startAt() sets the prefix for an address that has none.
 */
export function prefixForm(onChange, ...more) {
  const input = h('input', { type: 'search', class: 'grow', 'aria-label': 'Prefix', placeholder: 'Prefix (press /)' });
  const onsubmit = action(() => {
    const address = linkWith({ prefix: input.value });
    if (address !== location.hash) history.pushState(null, '', address);
    form.submitted = input.value;
    return onChange();
  });
  const form = h('form', { class: 'row', onsubmit }, input, h('button', {}, 'Show'), more);
  const show = prefix => {
    input.value = prefix;
    form.requestSubmit();
  };
  const startAt = prefix => {
    input.value = route().parameters.get('prefix') || prefix || '';
    return Object.assign(form, { submitted: input.value });
  };
  return Object.assign(startAt(''), { show, startAt });
}
