// Shows a value of any store.
import { button, fill, h, say } from '../shared/dom.js';
import { INVISIBLE, bytesOf, escaped, size } from '../format.js';
import { action } from '../widgets.js';
import { formsOf, textOf } from './forms.js';
import { piecesOf } from './json.js';

/** A browser needs seconds to lay out megabytes, so a long value appears in steps. */
const FIRST_CHARACTERS = 50_000;
const GROWTH = 4;
const MARKED_CHARACTERS_MAX = 200_000;
const COPIED_MS = 2000;

const escapeOf = character => character === '\r' ? '\\r' : escaped(character);

/** Text in which each invisible character appears as its bytes. */
export function visible(text) {
  const all = document.createDocumentFragment();
  text.split(INVISIBLE).forEach((part, index) => all.append(index % 2 ? h('span', { class: 'escape' }, escapeOf(part)) : part));
  return all;
}

function marked(form, text) {
  if (form.name === 'Hex') return text;
  if (text.length > MARKED_CHARACTERS_MAX) return text.replace(INVISIBLE, escapeOf);
  if (form.name === 'Text') return visible(text);
  const all = document.createDocumentFragment();
  for (const { text: piece, kind } of piecesOf(text)) all.append(kind ? h('span', { class: kind }, visible(piece)) : piece);
  return all;
}

// Without TLS, only a page on loopback has navigator.clipboard.
async function copy(text) {
  if (navigator.clipboard) return navigator.clipboard.writeText(text);
  const write = event => {
    event.clipboardData.setData('text/plain', text);
    event.preventDefault();
  };
  document.addEventListener('copy', write);
  const isCopied = document.execCommand('copy');
  document.removeEventListener('copy', write);
  if (!isCopied) throw new Error('The browser refuses to copy. Download the value instead.');
}

function copyButton(base64) {
  const text = textOf(base64);
  const label = text == null ? 'Copy Base64' : 'Copy';
  const element = button(label, action(async () => {
    await copy(text ?? base64);
    say(element, 'Copied');
    setTimeout(() => say(element, label), COPIED_MS);
  }), { class: 'small' });
  return element;
}

function download(base64, name) {
  const href = URL.createObjectURL(new Blob([bytesOf(base64)], { type: 'application/octet-stream' }));
  h('a', { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href));
}

/**
 * The viewer for Base64 bytes. Copy and Download give the stored bytes, whichever form is shown.
 * Options: the name for a download, the bytes of the whole value if base64 is its beginning, and json; see formsOf.
 */
export function viewer(base64 = '', { name = 'value', bytes, json } = {}) {
  const loaded = atob(base64).length;
  const isCut = bytes > loaded;
  const forms = formsOf(base64, { isCut, json });
  const content = h('pre', { tabindex: 0, role: 'group', 'aria-label': `Value of ${name}` });
  const rest = h('div', { class: 'row' });
  const tabs = forms.map(form => button(form.name, () => show(form, FIRST_CHARACTERS), { class: 'small' }));

  function show(form, count) {
    tabs.forEach((tab, index) => { tab.ariaPressed = forms[index] === form; });
    content.className = form.name.toLowerCase();
    content.replaceChildren(marked(form, form.start(count)));
    rest.hidden = form.length <= count;
    fill(rest, h('span', { class: 'muted grow' }, 'This is only the beginning.'),
      button('Show more', () => show(form, count * GROWTH), { class: 'small' }));
  }

  show(forms[0], FIRST_CHARACTERS);
  return h('div', { class: 'viewer' },
    h('div', { class: 'row' },
      h('div', { class: 'tabs', role: 'group', 'aria-label': 'Form' }, tabs),
      h('span', { class: 'muted grow' }, isCut ? `The first ${size(loaded)} of ${size(bytes)}` : size(loaded)),
      // A copy of only the beginning would pass for the whole value.
      !isCut && h('div', { class: 'row' },
        copyButton(base64), button('Download', () => download(base64, name), { class: 'small' }))),
    content, rest);
}
