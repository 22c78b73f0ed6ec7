import { button, h } from '../shared/dom.js';
import { post } from '../api.js';
import { encode, shown } from '../format.js';
import { editable, valueForm } from '../values/value-form.js';
import { viewer } from '../values/viewer.js';
import { action, whileLocked } from '../widgets.js';

/** Shows and edits a row, or a new one if the key is absent. It never overwrites a change that the user has not seen. */
export function rowEditor({ state, table, key }, { text, etag, problem, refusal }, onChanged) {
  async function send(kind, json, name) {
    const place = { state, table, key: name, etag };
    // The value is sent as it was typed, because JavaScript would round long numbers. Parsing only checks it.
    JSON.parse(json);
    const row = `{"value":${json},${JSON.stringify(place).slice(1)}`;
    const [{ outcome, message }] = await post('rows/edit', `{"kind":"${kind}","rows":[${row}]}`);
    if (outcome === 'Unknown') throw new Error(`The outcome is unknown: ${message}. Select the row again.`);
    if (message) throw new Error(`Nothing was changed: ${message}`);
    await onChanged(name);
  }

  const note = refusal && h('p', { class: 'muted' }, refusal);
  if (key === undefined) return note ?? valueForm({ newKey: '', save: (json, name) => send('Put', json, name) });
  const name = shown(encode(key));
  const remove = () => confirm(`Delete ${name}?`) && whileLocked(element, () => send('Delete', 'null', key));
  const element = editable(viewer(encode(text), { name }), !refusal && { text, save: json => send('Put', json, key) },
    note ?? button('Delete', action(remove), { class: 'danger' }));
  return [problem && h('p', { class: 'notice bad' }, problem), element];
}
