// Who is logged in, and which keys that user may read and write. The node checks each request anyway.
import { call, read } from './api.js';
import { decode, rangeOf } from './format.js';

/** The range end of all keys, as in etcd. */
const NO_END = '\0';
const ALL_KEYS = [rangeOf('')];
const ROOT_PAGES = ['tables', 'objects', 'buckets', 'tree'];
const UNRESTRICTED = { name: null, isRoot: true, readable: ALL_KEYS, writable: ALL_KEYS };

export const user = { ...UNRESTRICTED };

/** Returns whether the user or its rights have changed. */
export async function loadUser() {
  const before = JSON.stringify(user);
  Object.assign(user, await read('user').catch(error => {
    // During an upgrade, a proxy can switch to a member without this path.
    if (error.status !== 404) throw error;
    return UNRESTRICTED;
  }));
  return JSON.stringify(user) !== before;
}

function overlapOf(one, other) {
  const key = [atob(one.key), atob(other.key)].sort().at(-1);
  const end = [atob(one.range_end), atob(other.range_end)].filter(each => each !== NO_END).sort()[0] ?? NO_END;
  return end === NO_END || key < end ? { key: btoa(key), range_end: btoa(end) } : null;
}

const hasKey = (ranges, key) => ranges.some(range => overlapOf(range, { key, range_end: btoa(`${atob(key)}\0`) }));

export const mayOpen = page => user.isRoot || !ROOT_PAGES.includes(page);
export const mayWrite = key => hasKey(user.writable, key);

/** The parts of a range that the user may read, in the order of their keys. */
export const readableIn = range => user.readable.map(each => overlapOf(each, range)).filter(Boolean);

export const mayReadAllOf = range =>
  readableIn(range).some(part => part.key === range.key && part.range_end === range.range_end);

/** The prefixes that the user may read, as text. A user that may read all keys has the empty one. */
export const prefixes = () => user.readable.flatMap(range => {
  const prefix = atob(range.key) === '\0' ? '' : decode(range.key);
  return prefix != null && rangeOf(prefix).range_end === range.range_end ? [prefix] : [];
});

/** Like kv/range with a limit, but it skips the keys that the user may not read. The node would refuse the request. */
export async function readRange({ key, range_end, limit, ...options }) {
  let kvs = [];
  for (const part of readableIn({ key, range_end })) {
    // A full page asks for one further key, to learn whether more follows.
    const answer = await call('kv/range', { ...options, ...part, limit: Math.max(1, limit - kvs.length) });
    kvs = kvs.concat(answer.kvs ?? []);
    if (answer.more || kvs.length > limit) return { kvs: kvs.slice(0, limit), more: true };
  }
  return { kvs, more: false };
}
