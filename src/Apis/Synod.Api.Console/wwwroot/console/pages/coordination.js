import { badge, button, h } from '../shared/dom.js';
import { call } from '../api.js';
import { parametersOf } from '../detail.js';
import { clock, counted, hex, keyAfter, number, rangeOf, shown } from '../format.js';
import { mayReadAllOf, mayWrite, readRange } from '../user.js';
import { ROWS_MAX, action, card, code, empty, heading, linkTo, pagedList, prefixForm, table } from '../widgets.js';

const LEASE_KEYS_MAX = 3;
const FOLLOWED_LEASES_MAX = 1000;
const SCAN_KEYS_MAX = 2000;
const QUEUES_MAX = 10;
const PLACES_MAX = 10;

const keyLink = (key, text) => h('a', { href: linkTo(parametersOf(key), 'keys') }, code(shown(text)));

export function leases() {
  const revoke = ID => confirm(`Revoke lease ${hex(ID)} and delete its keys?`) && call('lease/revoke', { ID }).then(list.reload);
  const rowOf = ({ ID, TTL = 0, grantedTTL, keys = [] }) => [
    code(hex(ID)),
    [h('meter', { value: TTL, max: grantedTTL, 'aria-label': 'Time left' }), `${number(TTL)} of ${number(grantedTTL)} s`],
    [keys.slice(0, LEASE_KEYS_MAX).map(key => keyLink(key, key)),
      keys.length > LEASE_KEYS_MAX && `and ${number(keys.length - LEASE_KEYS_MAX)} more`],
    keys.every(mayWrite) && button('Revoke', action(() => revoke(ID)), { class: 'small danger', 'aria-label': `Revoke ${hex(ID)}` }),
  ];
  const list = pagedList(async (first = 0) => {
    const all = ((await call('lease/leases')).leases ?? []).map(lease => lease.ID).sort();
    const found = await Promise.all(all.slice(first, first + ROWS_MAX).map(ID => call('lease/timetolive', { ID, keys: true })));
    return {
      next: first + ROWS_MAX < all.length ? first + ROWS_MAX : null,
      content: table('Leases', ['Lease', `Time left at ${clock(Date.now())}`, 'Keys', 'Action'],
        found.filter(lease => lease.grantedTTL).map(rowOf), 'No leases.'),
    };
  });
  return {
    content: [
      h('div', { class: 'row' },
        h('div', { class: 'grow' }, heading('Leases', 'A lease that is not renewed expires, and its keys are deleted.')),
        button('Refresh', list.reload)),
      card(null, list.element),
    ],
    // Each load lists all leases, which delays writes. So a long list is loaded again only on request.
    update: report => list.follow(Math.min(report.store.leases, FOLLOWED_LEASES_MAX)),
  };
}

/** A place in a queue is a key NAME/LEASE, with an optional ending. Returns NAME as a string of bytes. */
function queueOf({ key, lease }) {
  const [, name, id] = atob(key).match(/^(.*)\/(-?[0-9a-f]+)(-\w+)?$/s) ?? [];
  // Clients write a negative lease with a sign or as two's complement.
  return lease && [hex(lease), hex(BigInt.asUintN(64, BigInt(lease))), lease].includes(id) ? name : null;
}

const rangeOfQueue = name => ({ key: btoa(`${name}/`), range_end: btoa(`${name}0`) });

async function placesOf(name) {
  const range = { ...rangeOfQueue(name), limit: SCAN_KEYS_MAX, keys_only: true };
  const { kvs = [], more } = await call('kv/range', { ...range, sort_target: 'CREATE', sort_order: 'ASCEND' });
  const all = kvs.filter(kv => queueOf(kv) === name);
  const success = all.slice(0, PLACES_MAX).map(({ key }) => ({ request_range: { key } }));
  const { responses = [] } = success.length ? await call('kv/txn', { success }) : {};
  return {
    name, count: `${number(all.length)}${more ? ' or more' : ''}`, places: responses.flatMap(r => r.response_range.kvs ?? []),
    // A client of etcd waits for every older key below NAME/, also for one that is no place in this queue.
    blocker: kvs[0] !== all[0] && kvs[0].key,
  };
}

/** Searches a limited number of keys for queues, because the store has no index of them. */
async function findQueues(range) {
  const { kvs, more } = await readRange({ ...range, limit: SCAN_KEYS_MAX, keys_only: true });
  // A part of a queue does not tell who holds the lock.
  const names = [...new Set(kvs.map(queueOf))].filter(name => name != null && mayReadAllOf(rangeOfQueue(name)));
  return {
    queues: await Promise.all(names.slice(0, QUEUES_MAX).map(placesOf)),
    next: names.length > QUEUES_MAX ? kvs.find(kv => queueOf(kv) === names[QUEUES_MAX]).key
      : more ? keyAfter(kvs.at(-1).key) : null,
  };
}

/** Revokes the lease, because a holder notices the end of its lease. It need not notice that its key is deleted. */
async function evict({ key, lease: ID }) {
  const { keys = [] } = await call('lease/timetolive', { ID, keys: true });
  if (!keys.includes(key)) throw new Error('This client has left the queue already.');
  const others = keys.filter(each => each !== key);
  const examples = others.slice(0, LEASE_KEYS_MAX).map(each => shown(each)).join(', ');
  const loss = others.length ? ` That also deletes ${counted(others.length, 'other key')}, such as ${examples}.` : '';
  if (confirm(`Revoke the lease of ${shown(key)}?${loss} Its client can still be at work.`)) await call('lease/revoke', { ID });
}

// Locks and elections have the same keys. Only the candidates of an election have values.
const queuePage = (title, text, isElection) => () => {
  const form = prefixForm(() => list.restart());
  const placeRow = (kv, place, isFirst) => {
    const verb = isFirst ? 'Release' : 'Remove';
    return [
      isFirst ? badge(isElection ? 'leader' : 'holder', 'good') : place,
      keyLink(kv.key, isElection ? kv.value : kv.key), number(kv.create_revision), code(hex(kv.lease ?? 0)),
      mayWrite(kv.key) && button(verb, action(() => evict(kv).finally(list.reload)),
        { class: 'small danger', 'aria-label': `${verb} ${shown(kv.key)}` }),
    ];
  };
  const queueCard = ({ name, count, places, blocker }) => card([shown(btoa(name)), ' ', badge(`${count} in the queue`)],
    blocker && h('p', { class: 'notice' }, 'The older key ', code(shown(blocker)),
      ' has the same prefix. Clients such as etcdctl wait until it is deleted. The .NET client ignores it.'),
    table(shown(btoa(name)), ['Place', isElection ? 'Candidate' : 'Key', 'Fencing token', 'Lease', 'Action'],
      places.map((kv, i) => placeRow(kv, i + 1, !i && !blocker))));
  const list = pagedList(async from => {
    const { queues, next } = await findQueues({ ...rangeOf(form.submitted), ...from && { key: from } });
    const own = queues.filter(({ places }) => places.length && places.some(kv => kv.value) === isElection);
    const none = next ? `No ${title.toLowerCase()} among these keys. Try the next page or a prefix.`
      : `No ${title.toLowerCase()}${form.submitted && ` below ${form.submitted}`}.`;
    return { next, content: own.length ? own.map(queueCard) : card(null, empty(none)) };
  });
  return { content: [heading(title, text), form, list.element], update: report => list.follow(report.store.revision) };
};

export const locks = queuePage('Locks', 'The oldest key holds the lock. Readers and semaphores share it with the next ones.', false);
export const elections = queuePage('Elections', 'Applications elect their own leaders here. The oldest candidate leads.', true);
