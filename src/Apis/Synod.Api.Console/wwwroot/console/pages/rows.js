// The tables of typed state machines, and their rows.
import { button, h, route } from '../shared/dom.js';
import { read } from '../api.js';
import { browser, detailPane } from '../detail.js';
import { decode, encode, number, preview, shown, size } from '../format.js';
import { card, code, heading, linkTo, listing, noMatch, pagedList, prefixForm, table } from '../widgets.js';
import { rowEditor } from './row-editor.js';

function allTables() {
  const row = each => [
    h('a', { href: linkTo({ state: each.state, table: each.name }) }, code(shown(encode(each.name)))), each.state,
    number(each.rows), size(each.bytes), each.indexes.join('; ') || '–',
  ];
  const list = pagedList(async () => {
    const columns = ['Table', 'State machine', 'Rows', 'Memory', 'Indexes'];
    return { content: table('Tables', columns, (await read('tables')).tables.map(row), 'No tables yet.') };
  });
  return { list, content: card(null, list.element) };
}

function oneTable(selected, signal) {
  const pane = detailPane('row', signal, async (key, reopen) => {
    const place = { ...selected, ...key != null && { key: decode(key) } };
    const opened = await read('rows/open', place);
    if (key != null && !opened.etag) return h('p', { class: 'notice' }, `There is no row ${shown(key)}.`);
    return rowEditor(place, opened, changed => Promise.all([list.reload(), reopen(encode(changed))]));
  });
  const form = prefixForm(() => list.restart(), button('New row', pane.select(null)));
  const row = ({ key, start, bytes, revision }) =>
    [pane.link(encode(key)), size(bytes), code(preview(encode(start), bytes)), number(revision)];
  const list = pagedList(async (from = '') => {
    const { rows, next } = await read('tables', { ...selected, prefix: form.submitted, from }).catch(error => {
      if (error.status !== 404) throw error;
      return { rows: [] };
    });
    return { next, content: listing('Rows', ['Key', 'Size', 'Value', 'Revision'], rows.map(row), noMatch('row', form.submitted)) };
  });
  const path = h('p', {}, h('a', { href: linkTo({}) }, 'All tables'), ` / ${selected.state} / `, code(selected.table));
  return { list, content: browser(card(null, path, form, list.element), pane) };
}

export function tables(signal) {
  const { parameters } = route();
  const selected = { state: parameters.get('state') ?? '', table: parameters.get('table') };
  const { list, content } = selected.table ? oneTable(selected, signal) : allTables();
  return {
    content: [heading('Tables', 'The typed state of your application, as this node has it.'), content],
    update: report => list.follow(report.groups.slice(1).map(group => group.applied).join()),
  };
}
