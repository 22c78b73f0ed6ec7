import { badge, button, fill, h, route, say } from '../shared/dom.js';
import { call, watch } from '../api.js';
import { listFolder } from '../folders.js';
import { decode, encode, number, rangeOf, shown } from '../format.js';
import { action, card, code, empty, heading, linkTo, mayDiscardText, pagedList, prefixForm, table } from '../widgets.js';
import { editor } from './editor.js';

const CHANGES_MAX = 10;

function watcher(leaving, prefixOf) {
  const [state, feed] = [h('span', { class: 'muted grow', role: 'status' }), h('ul', { class: 'feed' })];
  const toggle = button('', () => running ? stop() : start());
  let running, changes, frame;

  function stop(why) {
    running?.abort();
    running = null;
    say(toggle, 'Watch');
    say(state, why ? `The watch has ended: ${why}.` : 'Shows each change below the prefix.');
  }

  function start() {
    [running, changes] = [new AbortController(), []];
    const prefix = prefixOf();
    say(toggle, 'Stop');
    watch(rangeOf(prefix), AbortSignal.any([leaving, running.signal]), events => {
      say(state, `Watching ${prefix || 'all keys'}`);
      changes = [...events.reverse(), ...changes].slice(0, CHANGES_MAX);
      cancelAnimationFrame(frame);
      frame = requestAnimationFrame(() => fill(feed, changes.map(({ type, kv }) => h('li', {},
        type === 'DELETE' ? [badge('delete', 'bad'), code(shown(kv.key))]
          : [badge('put', 'good'), code(`${shown(kv.key)} = ${shown(kv.value)}`)]))));
    }, stop);
  }

  stop();
  return card('Changes', h('div', { class: 'row' }, state, toggle), feed);
}

export function keys(signal) {
  const detail = h('section', { class: 'card stack', tabindex: -1, 'aria-label': 'Selected key' });
  const close = () => fill(detail, empty('Select a key to see its value and history.'));
  const select = key => action(() => mayDiscardText() && open(key));
  const up = button('Up', () => form.show(form.submitted.replace(/[^/]*\/?$/, '')));
  const form = prefixForm(() => list.restart(), up, button('New key', select(), { class: 'primary' }));
  const list = pagedList(async from => {
    up.disabled = !form.submitted;
    const { rows, next } = await listFolder(form.submitted, from).catch(error => {
      throw error.status === 403 ? new Error('Enter a prefix that your roles may read.') : error;
    });
    return {
      next,
      content: table('Keys', ['Key', 'Version', 'Revision', 'Lease'], rows.map(({ kv, folder }) => !kv ? [
        button(code(shown(encode(folder))), () => form.show(folder), { class: 'link' }), badge('folder'), '–', '–',
      ] : [
        button(code(shown(kv.key)), select(kv.key), { class: 'link' }),
        number(kv.version), number(kv.mod_revision), kv.lease ? badge('leased') : '–',
      ]), 'No keys here yet.'),
    };
  });
  let latest = 0;

  // A late answer must not replace a later selection. Otherwise the user would edit the wrong key.
  async function open(key) {
    const own = ++latest;
    const kv = key && (await call('kv/range', { key })).kvs?.[0];
    if (own !== latest) return;
    if (key && !kv) return close();
    fill(detail, editor(kv, form.submitted, changed => Promise.all([list.reload(), own === latest && open(changed)])));
    const name = decode(key);
    const address = linkTo({ prefix: form.submitted, ...name == null ? { key64: key } : { key: name } });
    if (kv) detail.append(h('a', { href: address }, 'Link to this key'));
    detail.focus();
  }

  close();
  const linked = route().parameters;
  if (linked.get('key') || linked.get('key64')) {
    action(async () => {
      const key = linked.get('key64') || encode(linked.get('key'));
      await open(key);
      if (latest === 1 && !detail.querySelector('form')) fill(detail, empty(`There is no key ${shown(key)}.`));
    })();
  }
  return {
    content: [
      heading('Keys', 'The store of etcd clients, ZeroMQ clients and .NET applications.'),
      h('div', { class: 'split' },
        card(null, form, list.element), h('div', { class: 'stack' }, detail, watcher(signal, () => form.submitted))),
    ],
    update: report => list.follow(report.store.revision),
  };
}
