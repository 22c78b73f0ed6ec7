// The pane beside a list that shows its selected entry. The address names that entry, so it outlasts a reload.
import { button, fill, h, route } from './shared/dom.js';
import { decode, encode, shown } from './format.js';
import { action, code, linkWith, mayDiscardText } from './widgets.js';

const TITLE_CHARACTERS_MAX = 4096;

/** The parameters of an address for a Base64 key. */
export function parametersOf(key) {
  const text = key ? decode(key) : '';
  return text == null ? { key: '', key64: key } : { key: text, key64: '' };
}

function linkedKey() {
  const { parameters } = route();
  return parameters.get('key64') || encode(parameters.get('key') ?? '');
}

/** A list of names and values. Absent values are left out. */
export const facts = all => h('dl', { class: 'facts' }, Object.entries(all)
  .filter(([, value]) => value != null && value !== false)
  .map(([name, value]) => h('div', {}, h('dt', {}, name), h('dd', {}, value))));

/**
 * load(key, reopen) returns the content for a Base64 key, or for a new entry if the key is null.
 * After a change, reopen(key) shows the entry again, unless the user has selected another one.
 */
export function detailPane(noun, signal, load, titleOf = key => shown(key, TITLE_CHARACTERS_MAX)) {
  const element = h('section', { class: 'card stack detail', tabindex: -1, 'aria-label': `Selected ${noun}`, hidden: true });
  let latest = 0;
  let selected;

  function remember(key) {
    selected = key;
    history.replaceState(null, '', linkWith(parametersOf(key)));
    for (const link of document.querySelectorAll('[data-key]')) link.ariaCurrent = link.dataset.key === key || null;
  }

  function close() {
    latest++;
    element.hidden = true;
    fill(element);
    remember(null);
  }

  function closeByHand() {
    if (!mayDiscardText()) return;
    const link = document.querySelector('[data-key][aria-current]') ?? document.querySelector('main');
    close();
    link.focus();
  }

  // A late answer must not replace a later selection. Otherwise the user would edit the wrong entry.
  async function open(key) {
    const own = ++latest;
    const content = await load(key, changed => own === latest && open(changed));
    if (own !== latest || signal.aborted) return;
    fill(element, h('div', { class: 'title' },
      h('h2', {}, key == null ? `New ${noun}` : titleOf(key)), button('Close', closeByHand, { class: 'small' })), content);
    element.hidden = false;
    remember(key);
    element.focus({ preventScroll: true });
    const { top } = element.getBoundingClientRect();
    if (top < 0 || top > innerHeight / 2) element.scrollIntoView();
  }

  const select = key => action(() => mayDiscardText() && open(key));
  // The pane opens after its page has been built, because load can use all parts of that page.
  if (linkedKey()) queueMicrotask(action(() => open(linkedKey())));
  return {
    element,
    select,
    close,
    /** A button for a list, which selects an entry. */
    link: (key, text = shown(key)) =>
      button(code(text), select(key), { class: 'link', 'data-key': key, 'aria-current': key === selected && 'true' }),
  };
}

/** A list and its pane: side by side in a wide window, and otherwise one below the other. */
export const browser = (list, pane) => h('div', { class: 'browser' }, h('div', { class: 'stack' }, list), pane.element);
