// The tables of typed state machines, and their rows.
import { button, fill, h } from '../shared/dom.js';
import { read } from '../api.js';
import { encode, number, shown, size } from '../format.js';
import { action, card, code, empty, heading, mayDiscardText, pagedList, prefixForm, table } from '../widgets.js';
import { rowEditor } from './row-editor.js';

const JSON_CHARACTERS_MAX = 4096;

export function tables() {
  let selected;
  let latest = 0;
  const detail = h('section', { class: 'card stack', tabindex: -1, 'aria-label': 'Selected row', hidden: true });
  const selectRow = key => action(() => mayDiscardText() && open(key));
  const form = prefixForm(() => list.restart(), button('New row', selectRow()));
  form.hidden = true;

  // A late answer must not replace a later selection. Otherwise the user would edit the wrong row.
  async function open(key) {
    const own = ++latest;
    const place = { state: selected.state, table: selected.name, ...key !== undefined && { key } };
    const opened = await read('rows/open', place);
    if (own !== latest) return;
    const onChanged = changed => Promise.all([list.reload(), own === latest && open(changed)]);
    const isGone = key !== undefined && !opened.etag;
    fill(detail, isGone ? empty(`There is no row ${shown(encode(key))}.`) : rowEditor(place, opened, onChanged));
    detail.hidden = false;
    detail.focus();
  }

  function select(next) {
    if (!mayDiscardText()) return;
    latest++;
    fill(detail);
    detail.hidden = true;
    selected = next;
    form.hidden = !next;
    form.show('');
  }

  const tableRow = each => [
    each.state, button(code(shown(encode(each.name))), () => select(each), { class: 'link' }),
    number(each.rows), size(each.bytes), each.indexes.join('; ') || '–',
  ];
  const row = ({ key, start, bytes, revision }) => [
    button(code(shown(encode(key))), selectRow(key), { class: 'link' }),
    code(start + (bytes > JSON_CHARACTERS_MAX ? '…' : '')), size(bytes), number(revision),
  ];
  const list = pagedList(async (from = '') => {
    if (!selected) {
      const all = (await read('tables')).tables.map(tableRow);
      const columns = ['State machine', 'Table', 'Rows', 'Memory', 'Indexes'];
      return { content: table('Tables', columns, all, 'No tables yet.') };
    }
    const { state, name } = selected;
    const { rows, next } = await read('tables', { state, table: name, prefix: form.submitted, from }).catch(error => {
      if (error.status !== 404) throw error;
      return { rows: [] };
    });
    const title = h('p', {}, button('All tables', () => select(null), { class: 'link' }), ` / ${state} / `, code(name));
    const columns = ['Key', 'Value', 'Size', 'Revision'];
    return { next, content: [title, table('Rows', columns, rows.map(row), 'No rows here.')] };
  });
  return {
    content: [
      heading('Tables', 'The typed state of your application, as this node has it.'), card(null, form, list.element),
      detail,
    ],
    update: report => list.follow(report.groups.slice(1).map(group => group.applied).join()),
  };
}
