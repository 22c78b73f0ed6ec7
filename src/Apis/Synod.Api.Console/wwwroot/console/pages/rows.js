// The tables of typed state machines, and their rows.
import { button, h } from '../shared/dom.js';
import { read } from '../api.js';
import { encode, number, shown, size } from '../format.js';
import { card, code, heading, pagedList, prefixForm, table } from '../widgets.js';

const JSON_CHARACTERS_MAX = 4096;

export function tables() {
  let selected;
  const form = prefixForm(() => list.restart());
  form.hidden = true;

  function select(next) {
    selected = next;
    form.hidden = !next;
    form.show('');
  }

  const tableRow = each => [
    each.state, button(code(shown(encode(each.name))), () => select(each), { class: 'link' }),
    number(each.rows), size(each.bytes), each.indexes.join('; ') || '–',
  ];
  const row = ({ key, start, bytes, revision }) => [
    code(shown(encode(key))), code(start + (bytes > JSON_CHARACTERS_MAX ? '…' : '')), size(bytes), number(revision),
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
    ],
    update: report => list.follow(report.groups.slice(1).map(group => group.applied).join()),
  };
}
