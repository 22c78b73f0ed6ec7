import { button, h } from '../shared/dom.js';
import { call } from '../api.js';
import { decode, encode, hex, number, shown } from '../format.js';
import { action, code, pagedList, table } from '../widgets.js';

const VERSIONS_MAX = 5;
const TITLE_CHARACTERS_MAX = 4096;

/** Lists the versions of a key since its creation. Each one is read just below the revision of its successor. */
function history({ key, mod_revision }) {
  const list = pagedList(async (revision = mod_revision) => {
    const rows = [];
    try {
      while (revision && rows.length < VERSIONS_MAX) {
        const [kv] = (await call('kv/range', { key, revision })).kvs;
        rows.push([number(kv.mod_revision), code(shown(kv.value))]);
        revision = kv.version > 1 ? kv.mod_revision - 1 : null;
      }
    } catch (error) {
      if (!error.message.includes('compacted')) throw error;
      rows.push(['–', 'Older versions are compacted.']);
      revision = null;
    }
    return { content: table('History', ['Revision', 'Value'], rows), next: revision };
  });
  list.reload();
  return list.element;
}

/** Edits a key, or a new one if kv is absent. It never overwrites a change that the user has not seen. */
export function editor(kv, prefix, onChanged) {
  // A text area would change carriage returns and hide other control characters.
  const isText = !/[^\P{Cc}\n\t]/u.test(decode(kv?.value) ?? '\0');
  const name = h('input', { required: true, value: prefix });
  const value = h('textarea', { rows: 4, spellcheck: 'false', 'aria-label': 'Value' }, isText ? decode(kv?.value) : kv.value);
  let pending;

  // The second half of a double click would conflict with the first.
  const change = (operation, fields) => pending ??= send(operation, fields).finally(() => { pending = null; });

  async function send(operation, fields) {
    const key = kv?.key ?? encode(name.value);
    // After a restore or a fresh start, the same revision can have another value.
    // The transaction does not compare values, because two large values exceed the limit of a request.
    const current = kv && (await call('kv/range', { key })).kvs?.[0];
    const { succeeded } = JSON.stringify(current) === JSON.stringify(kv) && await call('kv/txn', {
      compare: [{ key, target: 'MOD', result: 'EQUAL', mod_revision: kv?.mod_revision ?? 0 }],
      success: [{ [operation]: { key, ...fields } }],
    });
    if (!succeeded) throw new Error(kv ? 'Another client has changed this key. Select it again.' : 'This key exists.');
    await onChanged(key);
  }

  const save = () => change('request_put', { value: isText ? encode(value.value) : value.value, lease: kv?.lease });
  const remove = () => confirm(`Delete ${shown(kv.key)}?`) && change('request_delete_range');
  return [
    h('h2', {}, kv ? shown(kv.key, TITLE_CHARACTERS_MAX) : 'New key'),
    h('form', { class: 'stack', onsubmit: action(save) },
      !kv && h('label', {}, 'Key', name), h('label', {}, isText ? 'Value' : 'Value (binary, as Base64)', value),
      h('div', { class: 'row' },
        h('button', { class: 'primary' }, 'Save'), kv && button('Delete', action(remove), { class: 'danger' }),
        kv?.lease && h('span', { class: 'muted' }, `Lease ${hex(kv.lease)}`))),
    kv && [h('h3', {}, 'History'), history(kv)],
  ];
}
