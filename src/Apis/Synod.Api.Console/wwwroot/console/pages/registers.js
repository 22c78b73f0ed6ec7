// The keys of Redis clients.
import { badge, h } from '../shared/dom.js';
import { read } from '../api.js';
import { cluster } from '../cluster.js';
import { browser, detailPane, facts } from '../detail.js';
import { encode, number, preview, shown, size } from '../format.js';
import { viewer } from '../values/viewer.js';
import { card, code, empty, heading, listing, noMatch, pagedList, prefixForm } from '../widgets.js';
import { COLLECTIONS, collection } from './collection.js';

// The first byte of a payload; see ValueKind in Synod.Api.Redis.
const TYPES = { 1: 'string', 2: 'hash', 3: 'list', 4: 'set', 5: 'sorted set', 6: 'lock' };
// The number of a database follows this mark; see Databases in Synod.Api.Redis.
const DATABASE_MARK = '\xff\xff\xdbsynod';

const typeOf = payload => TYPES[payload.charCodeAt(0)] ?? 'other';
const expiryOf = ({ secondsToLive }) => secondsToLive == null ? 'never' : `in ${number(secondsToLive)} s`;

function nameOf(key) {
  const bytes = atob(key);
  if (!bytes.startsWith(DATABASE_MARK) || bytes === DATABASE_MARK) return shown(key);
  return `${shown(btoa(bytes.slice(DATABASE_MARK.length + 1)))} (database ${bytes.charCodeAt(DATABASE_MARK.length)})`;
}

async function detailOf(key) {
  const [register] = (await read('registers', { key })).registers;
  if (!register) return h('p', { class: 'notice' }, `There is no key ${nameOf(key)}.`);
  const payload = atob(register.start);
  const type = typeOf(payload);
  return [
    facts({ Type: type, Version: number(register.version), Expires: expiryOf(register) }),
    type in COLLECTIONS ? collection(type, payload)
      : viewer(type === 'string' ? btoa(payload.slice(1)) : register.start, { name: nameOf(key) }),
  ];
}

export function registers(signal) {
  const pane = detailPane('register', signal, detailOf, nameOf);
  const row = register => {
    const payload = atob(register.start);
    const type = typeOf(payload);
    return [
      pane.link(register.key, nameOf(register.key)), badge(type),
      type === 'string' ? code(preview(btoa(payload.slice(1)), register.bytes - 1)) : '–',
      size(register.bytes), expiryOf(register),
    ];
  };
  const form = prefixForm(() => list.restart());
  const list = pagedList(async (from = '') => {
    if (!cluster.report.hasRegisters) return { content: empty('This node has no registers. See --listen-redis-urls.') };
    const page = await read('registers', { prefix: encode(form.submitted), from });
    const none = from || page.next ? 'No keys on this page.' : noMatch('key', form.submitted);
    return { next: page.next, content: listing('Registers', ['Key', 'Type', 'Value', 'Size', 'Expires'], page.registers.map(row), none) };
  });
  return {
    content: [
      heading('Registers', 'The keys of Redis clients, which need no log and no leader. Press Show to read them again.'),
      browser(card(null, form, list.element), pane),
    ],
    update: report => list.follow(report.hasRegisters),
  };
}
