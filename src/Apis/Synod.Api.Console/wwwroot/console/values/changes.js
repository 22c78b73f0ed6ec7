// Shows what has changed between two values.
import { h } from '../shared/dom.js';
import { counted, slice } from '../format.js';
import { commonEnds, diff } from './diff.js';
import { formsOf } from './forms.js';
import { visible } from './viewer.js';

const CONTEXT_LINES = 1;
const CONTEXT_CHARACTERS = 40;
const ROWS_MAX = 40;
const LINE_CHARACTERS_MAX = 400;
const WORD_CHARACTERS_MAX = 20;
const TAGS = { removed: 'del', added: 'ins', same: 'div' };

const firstOf = (text, count) => text.length > count ? `${slice(text, 0, count)}…` : text;
const lastOf = (text, count) => text.length > count ? `…${slice(text, text.length - count)}` : text;

/** A changed line keeps its changed words in view, however long it is. */
function line({ text, other }) {
  if (other == null) return visible(firstOf(text, LINE_CHARACTERS_MAX));
  const { head, tail } = commonEnds(text, other);
  const end = text.length - tail;
  // Half a surrogate pair counts as a letter, so that the mark never splits one.
  const from = head - text.slice(Math.max(0, head - WORD_CHARACTERS_MAX), head).match(/[\p{L}\p{N}\p{Cs}]*$/u)[0].length;
  const to = end + text.slice(end, end + WORD_CHARACTERS_MAX).match(/^[\p{L}\p{N}\p{Cs}]*/u)[0].length;
  return [
    visible(lastOf(slice(text, 0, from), CONTEXT_CHARACTERS)),
    h('mark', {}, visible(firstOf(slice(text, from, to), LINE_CHARACTERS_MAX))),
    visible(firstOf(slice(text, to), CONTEXT_CHARACTERS)),
  ];
}

/** Both values in the most readable form in which they differ. Two JSON texts can differ only in their spaces. */
function comparable(before, after) {
  const earlier = formsOf(before);
  for (const form of formsOf(after)) {
    const same = earlier.find(each => each.name === form.name);
    const texts = same && [same.start(Infinity), form.start(Infinity)];
    if (texts && texts[0] !== texts[1]) return { form: form.name, texts };
  }
  return null;
}

function rowsAroundChanges(rows) {
  const isNear = index =>
    rows.slice(Math.max(0, index - CONTEXT_LINES), index + CONTEXT_LINES + 1).some(row => row.kind !== 'same');
  const shown = [];
  let previous;
  for (const [index, row] of rows.entries()) {
    if (!isNear(index)) continue;
    if (shown.length >= ROWS_MAX) {
      const left = rows.slice(index).filter(each => each.kind !== 'same').length;
      return [shown, left > 0 && h('div', { class: 'muted' }, `and ${counted(left, 'more changed line')}`)];
    }
    if (previous < index - 1) shown.push(h('div', { class: 'muted' }, '⋯'));
    shown.push(h(TAGS[row.kind], {}, line(row)));
    previous = index;
  }
  return shown;
}

/** The changed lines between two Base64 values. */
export function changes(before = '', after = '') {
  const found = before !== after && comparable(before, after);
  if (!found) return h('p', { class: 'muted' }, 'The same value was written again.');
  return h('div', { class: `changes ${found.form.toLowerCase()}` }, rowsAroundChanges(diff(...found.texts)));
}
