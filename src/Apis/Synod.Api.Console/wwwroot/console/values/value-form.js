// The form in which keys and rows are edited.
import { button, h } from '../shared/dom.js';
import { action, mayDiscardText, whileLocked } from '../widgets.js';

const ROWS_MIN = 6;
const ROWS_MAX = 20;
const ROW_CHARACTERS = 60;

/**
 * A form that calls save(text, key). It asks for a key if newKey is the proposal for one.
 * It is locked until the save has ended, because a correction in that time would be lost.
 */
export function valueForm({ text = '', label = 'Value', newKey, save, cancel }) {
  const rows = Math.min(ROWS_MAX, Math.max(ROWS_MIN, text.split('\n').length + 1, Math.ceil(text.length / ROW_CHARACTERS)));
  const key = h('input', { required: true, value: newKey });
  const value = h('textarea', { rows, spellcheck: 'false' }, text);
  const onsubmit = action(() => whileLocked(form, () => save(value.value, key.value)));
  const form = h('form', { class: 'stack', onsubmit },
    newKey != null && h('label', {}, 'Key', key),
    h('label', {}, label, value),
    h('div', { class: 'row' },
      h('button', { class: 'primary' }, 'Save'),
      cancel && button('Cancel', () => mayDiscardText() && cancel()),
      h('span', { class: 'muted while-locked' }, 'Saving …')));
  return form;
}

/** Shows a viewer and buttons. If formOptions is given, the button Edit replaces them with a valueForm. */
export function editable(view, formOptions, ...buttons) {
  const box = h('div', { class: 'stack' });

  function show() {
    box.replaceChildren(view, h('div', { class: 'row' }, formOptions && button('Edit', edit, { class: 'primary' }), buttons));
  }

  function edit() {
    const cancel = () => {
      show();
      box.querySelector('.primary').focus();
    };
    box.replaceChildren(valueForm({ ...formOptions, cancel }));
    box.querySelector('textarea').focus();
  }

  show();
  return box;
}
