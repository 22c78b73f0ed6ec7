// The content of a hash, list, set or sorted set; see Entries in Synod.Api.Redis for the format.
import { button, fill, h } from '../shared/dom.js';
import { number, preview } from '../format.js';
import { viewer } from '../values/viewer.js';
import { code, listing, pagesOf } from '../widgets.js';

const PREVIEW_BYTES_MAX = 200;

const score = bytes => String(new DataView(Uint8Array.from(bytes, byte => byte.charCodeAt(0)).buffer).getFloat64(0, true));

/** By the type of a register: its columns, the elements in a row, and the cells of a row. text() makes a cell. */
export const COLLECTIONS = {
  hash: [['Field', 'Value'], 2, (elements, text) => elements.map(text)],
  list: [['Index', 'Value'], 1, ([value], text, index) => [number(index), text(value)]],
  set: [['Member'], 1, (elements, text) => elements.map(text)],
  'sorted set': [['Member', 'Score'], 2, ([member, bytes], text) => [text(member), score(bytes)]],
};

// After the type, each element has its length in groups of seven bits, and then its bytes.
function elementsOf(payload) {
  const elements = [];
  for (let at = 1; at < payload.length;) {
    let length = 0;
    for (let factor = 1, byte = 128; byte >= 128; factor *= 128) {
      byte = payload.charCodeAt(at++);
      length += byte % 128 * factor;
    }
    elements.push(payload.slice(at, at += length));
  }
  return elements;
}

export function collection(type, payload) {
  const [columns, width, cellsOf] = COLLECTIONS[type];
  const elements = elementsOf(payload);
  const count = elements.length / width;
  const opened = h('div', { class: 'stack', tabindex: -1 });
  const open = bytes => {
    fill(opened, viewer(btoa(bytes), { name: 'element' }));
    opened.focus();
  };
  const text = bytes =>
    button(code(preview(btoa(bytes.slice(0, PREVIEW_BYTES_MAX)), bytes.length) || '""'), () => open(bytes), { class: 'link' });
  const rowOf = index => cellsOf(elements.slice(index * width, (index + 1) * width), text, index);
  return [
    h('p', { class: 'muted' }, `A ${type} of ${number(count)}. Select an element to read all of it.`),
    pagesOf(count, places => listing('Content', columns, places.map(rowOf))), opened,
  ];
}
