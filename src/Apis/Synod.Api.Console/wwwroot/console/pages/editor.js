import { button, h } from '../shared/dom.js';
import { facts } from '../detail.js';
import { encode, hex, number, shown } from '../format.js';
import { mayWrite } from '../user.js';
import { textOf } from '../values/forms.js';
import { editable, valueForm } from '../values/value-form.js';
import { viewer } from '../values/viewer.js';
import { changeKey } from '../versions.js';
import { action, code, mayDiscardText, whileLocked } from '../widgets.js';
import { keyHistory } from './history.js';

/** A text area turns each line end into LF. So it can edit a value only if all its line ends are alike. */
function draftOf(base64 = '') {
  const text = textOf(base64);
  const lineEnd = text?.includes('\r\n') ? '\r\n' : '\n';
  const lines = text?.split(lineEnd);
  return lines?.every(line => !/[^\P{Cc}\t]/u.test(line))
    ? { text: lines.join('\n'), stored: typed => encode(typed.replaceAll('\n', lineEnd)) }
    : { text: base64, label: 'Value as Base64', stored: typed => typed.replace(/\s/g, '') };
}

export const newKeyForm = (prefix, onChanged) => valueForm({
  newKey: prefix,
  async save(text, name) {
    await changeKey(encode(name), undefined, 'request_put', { value: encode(text) });
    await onChanged(encode(name));
  },
});

/** Shows and edits a key, which is absent if kv is. It never overwrites a change that the user has not seen. */
export function editor(key, kv, onChanged) {
  const element = h('div', { class: 'stack' });
  const change = (operation, fields) => whileLocked(element, async () => {
    await changeKey(key, kv, operation, fields);
    await onChanged(key);
  });
  const put = value => change('request_put', { value, lease: kv?.lease });
  const remove = () => confirm(`Delete ${shown(key)}?`) && change('request_delete_range');
  const { stored, ...draft } = draftOf(kv?.value);
  const isWritable = mayWrite(key);
  const present = () => [
    facts({ Version: number(kv.version), Revision: number(kv.mod_revision), Lease: kv.lease && code(hex(kv.lease)) }),
    editable(viewer(kv.value, { name: shown(key) }), isWritable && { ...draft, save: typed => put(stored(typed)) },
      isWritable ? button('Delete', action(remove), { class: 'danger' })
        : h('span', { class: 'muted' }, 'You may only read this key.')),
  ];
  element.append(
    ...kv ? present() : [h('p', { class: 'notice' }, `There is no key ${shown(key)}.`)],
    ...keyHistory(key, kv, isWritable && (value => mayDiscardText() && put(value))));
  return element;
}
