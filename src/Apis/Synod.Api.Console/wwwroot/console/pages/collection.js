// The content of a hash, list, set or sorted set; see Entries in Synod.Api.Redis for the format.
import { h } from '../shared/dom.js';
import { number, shown } from '../format.js';
import { ROWS_MAX, code, pagedList, table } from '../widgets.js';

const text = bytes => code(shown(btoa(bytes)));
const score = bytes => String(new DataView(Uint8Array.from(bytes, byte => byte.charCodeAt(0)).buffer).getFloat64(0, true));

/** By the type of a register: its columns, the elements in a row, and the cells of a row. */
export const COLLECTIONS = {
  hash: [['Field', 'Value'], 2, elements => elements.map(text)],
  list: [['Index', 'Value'], 1, ([value], index) => [number(index), text(value)]],
  set: [['Member'], 1, elements => elements.map(text)],
  'sorted set': [['Member', 'Score'], 2, ([member, bytes]) => [text(member), score(bytes)]],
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
  const list = pagedList(async (from = 0) => ({
    next: from + ROWS_MAX < count ? from + ROWS_MAX : null,
    content: table('Content', columns, Array.from({ length: Math.min(ROWS_MAX, count - from) },
      (_, i) => cellsOf(elements.slice((from + i) * width, (from + i + 1) * width), from + i))),
  }));
  list.reload();
  return [h('p', { class: 'muted' }, `A ${type} of ${number(count)}`), list.element];
}
