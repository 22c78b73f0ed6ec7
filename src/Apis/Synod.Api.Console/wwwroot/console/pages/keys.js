import { badge, button, fill, h, say } from '../shared/dom.js';
import { watch } from '../api.js';
import { browser, detailPane } from '../detail.js';
import { listFolder } from '../folders.js';
import { encode, number, rangeOf, shown } from '../format.js';
import { prefixes, readableIn, user } from '../user.js';
import { readKey } from '../versions.js';
import { card, code, empty, heading, listing, noMatch, pagedList, prefixForm } from '../widgets.js';
import { editor, newKeyForm } from './editor.js';

const CHANGES_MAX = 10;
const VALUE_CHARACTERS_MAX = 60;

const unreadable = prefix => `The user ${user.name} may not read ${prefix ? `keys that begin with ${prefix}` : 'any keys'}`;

function watcher(leaving, prefixOf, pane) {
  const [state, feed] = [h('span', { class: 'muted grow', role: 'status' }), h('ul', { class: 'feed' })];
  const toggle = button('', () => running ? stop() : start());
  let running, changes, frame;

  function stop(why) {
    running?.abort();
    running = null;
    say(toggle, 'Watch');
    say(state, why ? `The watch has ended: ${why.replace(/\.$/, '')}.` : 'Shows each change below the prefix.');
  }

  const item = ({ type, kv }) => h('li', {}, type === 'DELETE' ? badge('delete', 'bad') : badge('put', 'good'),
    h('div', {}, button(code(shown(kv.key)), pane.select(kv.key), { class: 'link' }),
      type !== 'DELETE' && code(` = ${shown(kv.value, VALUE_CHARACTERS_MAX)}`)));

  function start() {
    const prefix = prefixOf();
    const ranges = readableIn(rangeOf(prefix));
    if (!ranges.length) return say(state, `${unreadable(prefix)}.`);
    [running, changes] = [new AbortController(), []];
    say(toggle, 'Stop');
    const onEvents = events => {
      say(state, `Watching ${prefix || 'all keys'}`);
      changes = [...events.reverse(), ...changes].slice(0, CHANGES_MAX);
      cancelAnimationFrame(frame);
      frame = requestAnimationFrame(() => fill(feed, changes.map(item)));
    };
    watch(ranges, AbortSignal.any([leaving, running.signal]), { onEvents, onEnd: stop });
  }

  stop();
  return card('Changes', h('div', { class: 'row' }, state, toggle), feed);
}

export function keys(signal) {
  const pane = detailPane('key', signal, async (key, reopen) => {
    const onChanged = changed => Promise.all([list.reload(), reopen(changed)]);
    return key == null ? newKeyForm(form.submitted, onChanged) : editor(key, await readKey(key), onChanged);
  });
  const up = button('Up', () => form.show(form.submitted.replace(/[^/]*\/?$/, '')));
  const create = user.writable.length > 0 && button('New key', pane.select(null), { class: 'primary' });
  const form = prefixForm(() => list.restart(), up, create).startAt(user.readable.length === 1 && prefixes()[0]);
  const row = ({ kv, folder }) => kv
    ? [[pane.link(kv.key), ' ', kv.lease && badge('leased')], number(kv.version), number(kv.mod_revision)]
    : [button(code(shown(encode(folder))), () => form.show(folder), { class: 'link' }), badge('folder'), '–'];
  const list = pagedList(async from => {
    const prefix = form.submitted;
    up.disabled = !prefix;
    if (!readableIn(rangeOf(prefix)).length) return { content: empty(`${unreadable(prefix)}.`) };
    const { rows, next } = await listFolder(prefix, from);
    const none = [noMatch('key', prefix), prefix && !prefix.endsWith('/')
      && [' ', button('Look for it in the history', pane.select(encode(prefix)), { class: 'link' })]];
    return { next, content: listing('Keys', ['Key', 'Version', 'Revision'], rows.map(row), none) };
  });
  const own = prefixes().filter(Boolean).map(prefix => button(code(shown(encode(prefix))), () => form.show(prefix), { class: 'small' }));
  return {
    content: [
      heading('Keys', 'The store of etcd clients, ZeroMQ clients and .NET applications.'),
      browser([
        card(null, form, own.length > 0 && h('div', { class: 'row' }, h('span', { class: 'muted' }, 'You may read'), own), list.element),
        watcher(signal, () => form.submitted, pane),
      ], pane),
    ],
    update: report => list.follow(report.store.revision),
  };
}
