// Lists keys as folders: keys that agree up to the next slash after the prefix become one row.
import { decode, encode, keyAfter, rangeOf } from './format.js';
import { readRange } from './user.js';
import { ROWS_MAX } from './widgets.js';

/** The folder of a key below a prefix; null if it has none, or if the prefix field could not hold its name. */
function folderOf(key, prefix) {
  const bytes = atob(key);
  const end = bytes.indexOf('/', atob(encode(prefix)).length);
  const name = end < 0 ? null : decode(btoa(bytes.slice(0, end + 1)));
  return name == null || /\p{Cc}/u.test(name) ? null : name;
}

/** One page of rows, each { kv } or { folder }. A folder costs at most one request, however many keys it has. */
export async function listFolder(prefix, from) {
  const range = rangeOf(prefix);
  const rows = [];
  let next = from ?? range.key;
  while (next && rows.length < ROWS_MAX) {
    const { kvs, more } = await readRange({ ...range, key: next, limit: ROWS_MAX + 1, keys_only: true });
    const folders = kvs.map(kv => folderOf(kv.key, prefix));
    // A folder with one key shows that key. Whether the last key is alone, only the next request can tell.
    const decided = more ? kvs.length - 1 : kvs.length;
    let i = 0;
    while (i < decided && rows.length < ROWS_MAX) {
      const folder = folders[i] === folders[i + 1] ? folders[i] : null;
      rows.push(folder == null ? { kv: kvs[i] } : { folder });
      next = folder == null ? keyAfter(kvs[i].key) : rangeOf(folder).range_end;
      i = folder == null ? i + 1 : folders.lastIndexOf(folder) + 1;
    }
    if (!more && i === kvs.length) next = null;
  }
  return { rows, next };
}
