// Builds elements. Strings always become text nodes, so data can never become markup.

const present = children => children.flat(Infinity).filter(child => child != null && child !== false);

function build(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (name.startsWith('on')) element.addEventListener(name.slice(2), value);
    else if (value != null && value !== false) element.setAttribute(name, value === true ? '' : value);
  }
  element.append(...present(children));
  return element;
}

export const h = (tag, attributes = {}, ...children) => build(document.createElement(tag), attributes, children);
export const svg = (tag, attributes = {}, ...children) =>
  build(document.createElementNS('http://www.w3.org/2000/svg', tag), attributes, children);
export const byId = id => document.getElementById(id);
export const button = (text, onclick, more = {}) => h('button', { type: 'button', onclick, ...more }, text);
export const badge = (text, tone = '') => h('span', { class: `badge ${tone}` }, text);

/** Replaces the children. The keyboard focus and sideways scrolling stay where they were. */
export function fill(parent, ...children) {
  const nameOf = control => control.getAttribute('aria-label') ?? control.textContent;
  const focused = parent.contains(document.activeElement) && document.activeElement;
  const scrolled = [...parent.querySelectorAll('.scroll')].map(box => box.scrollLeft);
  parent.replaceChildren(...present(children));
  parent.querySelectorAll('.scroll').forEach((box, i) => { box.scrollLeft = scrolled[i] ?? 0; });
  if (!focused || focused === parent) return;
  const same = [...parent.querySelectorAll('a, :enabled, [tabindex]')].find(each => nameOf(each) === nameOf(focused));
  (same ?? parent.closest('[tabindex]'))?.focus({ preventScroll: true });
}

/** Sets a text only if it changes, because screen readers announce every change of a live region. */
export function say(element, text) {
  if (element.textContent !== text) element.textContent = text;
}

/** The part of the address after #, as a page and its parameters. */
export function route() {
  const [page, query] = location.hash.slice(1).split('?');
  return { page, parameters: new URLSearchParams(query) };
}

export function markNavigation(page) {
  for (const link of document.querySelectorAll('nav a')) link.ariaCurrent = link.hash === `#${page}` ? 'page' : null;
  // On a phone the links are one row that scrolls sideways.
  const current = document.querySelector('nav [aria-current]');
  current?.parentElement.scrollTo(current.offsetLeft - (innerWidth - current.offsetWidth) / 2, 0);
}

/** The storage with this name. If the browser blocks site data, a substitute that lasts until the page is closed. */
export function storage(name) {
  try {
    if (window[name]) return window[name];
  } catch {
    // Reading the property throws.
  }
  const items = new Map();
  return { getItem: key => items.get(key), setItem: (key, value) => items.set(key, value), removeItem: key => items.delete(key) };
}

/** Connects the buttons that both sites have in their header. */
export function startHeader() {
  const root = document.documentElement.dataset;
  root.theme = storage('localStorage').getItem('synod-theme') ?? '';
  byId('skip').onclick = () => document.querySelector('main').focus();
  byId('theme').onclick = () => {
    const isDark = root.theme ? root.theme === 'dark' : matchMedia('(prefers-color-scheme: dark)').matches;
    root.theme = isDark ? 'light' : 'dark';
    storage('localStorage').setItem('synod-theme', root.theme);
  };
}
