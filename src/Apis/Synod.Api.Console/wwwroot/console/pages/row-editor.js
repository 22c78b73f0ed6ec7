import { button, h } from '../shared/dom.js';
import { post } from '../api.js';
import { encode, shown } from '../format.js';
import { action } from '../widgets.js';

/** Edits a row, or a new one if the key is absent. It never overwrites a change that the user has not seen. */
export function rowEditor({ state, table, key }, { text, etag, problem, refusal }, onChanged) {
  const isNew = key === undefined;
  const name = h('input', { required: true });
  const value = h('textarea', { rows: 12, spellcheck: 'false', 'aria-label': 'Value', readonly: !!refusal }, text);
  let pending;

  // The second half of a double click would conflict with the first.
  const change = (kind, json) => pending ??= send(kind, json).finally(() => { pending = null; });

  async function send(kind, json) {
    const place = { state, table, key: key ?? name.value, etag };
    // The value is sent as it was typed, because JavaScript would round long numbers. Parsing only checks it.
    JSON.parse(json);
    const row = `{"value":${json},${JSON.stringify(place).slice(1)}`;
    const [{ outcome, message }] = await post('rows/edit', `{"kind":"${kind}","rows":[${row}]}`);
    if (outcome === 'Unknown') throw new Error(`The outcome is unknown: ${message}. Select the row again.`);
    if (message) throw new Error(`Nothing was changed: ${message}`);
    await onChanged(place.key);
  }

  const title = isNew ? 'New row' : shown(encode(key));
  const remove = () => confirm(`Delete ${title}?`) && change('Delete', 'null');
  return [
    h('h2', {}, title),
    problem && h('p', { class: 'notice bad' }, problem),
    h('form', { class: 'stack', onsubmit: action(() => change('Put', value.value)) },
      isNew && h('label', {}, 'Key', name), h('label', {}, 'Value', value),
      refusal ? h('p', { class: 'muted' }, refusal) : h('div', { class: 'row' },
        h('button', { class: 'primary' }, 'Save'), !isNew && button('Delete', action(remove), { class: 'danger' }))),
  ];
}
