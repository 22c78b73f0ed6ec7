import { button, h, route } from './shared/dom.js';
import { withColours } from './diagram.js';

/** Changes parameters of the address, which is the whole state. So every link shares exactly what its sender sees. */
export function go(changes) {
  const { page, parameters } = route();
  for (const [name, value] of Object.entries(changes)) {
    if (value == null) parameters.delete(name);
    else parameters.set(name, value);
  }
  location.replace(`#${page}?${parameters.toString().replaceAll('%3A', ':').replaceAll('%2C', ',')}`);
}

export const heading = (title, text) => h('div', {}, h('h1', {}, title), h('p', { class: 'intro' }, withColours(text)));

export const picker = (label, entries, current, onPick) =>
  h('select', { 'aria-label': label, onchange: event => onPick(event.target.value) },
    entries.map(({ name, title }) => h('option', { value: name, selected: name === current }, title)));

/** A button that keeps the focus when it has nothing left to do. A disabled one would lose it. */
export const control = (text, onclick, { isOff, ...more }) =>
  button(text, isOff ? null : onclick, { 'aria-disabled': isOff && 'true', ...more });

export const BACK = { 'aria-keyshortcuts': 'ArrowLeft', title: 'Left arrow key' };
export const FORWARD = { 'aria-keyshortcuts': 'ArrowRight', title: 'Right arrow key' };
