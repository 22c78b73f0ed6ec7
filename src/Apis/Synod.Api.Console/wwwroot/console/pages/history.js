// The history of a key: what each version has changed, and a button that brings its value back.
import { badge, button, fill, h } from '../shared/dom.js';
import { number, preview, shown } from '../format.js';
import { changes } from '../values/changes.js';
import { viewer } from '../values/viewer.js';
import { historyOf } from '../versions.js';
import { action, code, whileLocked } from '../widgets.js';

const STEP_ENTRIES = 5;

const title = (revision, ...more) =>
  h('div', { class: 'row' }, h('b', {}, `Revision ${number(revision)}`), more);

function versionItem(kv, older, current, restore) {
  const body = h('div');
  const summary = () => older?.kv ? changes(older.kv.value, kv.value)
    : h('div', { class: 'changes' }, h('div', {}, preview(kv.value) || 'The value is empty.'));
  const toggle = button('Open', () => {
    const opens = toggle.ariaExpanded === 'false';
    toggle.ariaExpanded = opens;
    fill(body, opens ? viewer(kv.value, { name: `revision ${kv.mod_revision}` }) : summary());
  }, { class: 'small', 'aria-expanded': 'false', 'aria-label': `Open revision ${kv.mod_revision}` });
  // The owner of an ended lease is gone, so its lock or registration must not return.
  const hasOtherLease = kv.lease && kv.lease !== current?.lease;
  const isRestorable = restore && !hasOtherLease && (!current || kv.value !== current.value);
  fill(body, summary());
  return [
    title(kv.mod_revision,
      kv === current && badge('current', 'good'), kv.version === '1' && badge('created'), hasOtherLease && badge('leased'),
      h('div', { class: 'row end' }, toggle, isRestorable && button('Restore', action(() => restore(kv)),
        { class: 'small', 'aria-label': `Restore revision ${kv.mod_revision}` }))),
    body,
  ];
}

/** The history below a key. current is absent for a deleted key, and put(value) if the user may not write. */
export function keyHistory(key, current, put) {
  const entries = historyOf(key, current);
  const list = h('ol', { class: 'history', 'aria-label': 'History' });
  const more = button('Older versions', action(() => whileLocked(footer, extend)), { class: 'small' });
  const footer = h('div', { class: 'row' }, more, h('span', { class: 'muted while-locked' }, 'Loading …'));
  const restore = put && (kv => confirm(`Write the value of revision ${number(kv.mod_revision)} to ${shown(key)}?`)
    && put(kv.value));
  let next = entries.next();

  async function extend() {
    for (let count = 0; count < STEP_ENTRIES && !(await next).done; count++) {
      const { kv, deletedAt, problem } = (await next).value;
      next = entries.next();
      const older = kv?.version > 1 ? (await next).value : null;
      list.append(h('li', {},
        kv && versionItem(kv, older, current, restore),
        deletedAt && title(deletedAt, badge('deleted', 'bad')),
        problem && h('p', { class: 'muted' }, problem)));
    }
    footer.hidden = (await next).done;
    if (!list.hasChildNodes()) list.append(h('li', { class: 'muted' }, 'The history has no version of this key.'));
  }

  action(() => whileLocked(footer, extend))();
  return [
    h('h3', {}, 'History'), list, footer,
    h('p', { class: 'muted' }, 'To bring back more than one key, run ', code('synod undo'), '.'),
  ];
}
