// Reads and changes one key through the JSON gateway.
import { call, watch } from './api.js';

export const readKey = async (key, revision) => (await call('kv/range', { key, revision })).kvs?.[0];

/** Puts or deletes a key, but only if it is still as the user has seen it: equal to kv, or absent if kv is. */
export async function changeKey(key, kv, operation, fields) {
  // After a restore or a fresh start, the same revision can have another value.
  // The transaction does not compare values, because two large values exceed the limit of a request.
  const isUnchanged = !kv || JSON.stringify(await readKey(key)) === JSON.stringify(kv);
  const { succeeded } = isUnchanged && await call('kv/txn', {
    compare: [{ key, target: 'MOD', result: 'EQUAL', mod_revision: kv?.mod_revision ?? 0 }],
    success: [{ [operation]: { key, ...fields } }],
  });
  if (succeeded) return;
  throw new Error(kv ? 'Another client has changed this key, so nothing was written. Select it again.' : 'This key exists.');
}

/** The revisions that have deleted a key. Only a watch can find them. It ends when the node reports its progress. */
function deletionsOf(key, start_revision = 1) {
  const end = new AbortController();
  const revisions = [];
  return new Promise((done, fail) => watch([{ key, start_revision, filters: ['NOPUT'] }], end.signal, {
    onEvents: events => events.forEach(({ kv }) => revisions.push(Number(kv.mod_revision))),
    onProgress: () => done(revisions),
    onEnd: (why, compactedAt) => compactedAt > start_revision
      ? done(deletionsOf(key, compactedAt))
      : fail(new Error(`Deleted versions cannot be read: ${why}.`)),
  })).finally(() => end.abort());
}

/**
 * Yields the history of a key, newest first: { kv } for a version, and { deletedAt } for a deletion.
 * The last entry can be { problem }, which says why older versions are missing.
 */
export async function* historyOf(key, current) {
  let kv = current;
  let before = Infinity;
  let deletions;
  try {
    while (true) {
      if (kv) {
        yield { kv };
        before = Number(kv.mod_revision);
      }
      if (!(kv?.version > 1)) {
        deletions ??= await deletionsOf(key);
        before = deletions.findLast(revision => revision < before);
        if (!before) return;
        yield { deletedAt: before };
      }
      kv = await readKey(key, before - 1);
    }
  } catch (error) {
    yield { problem: error.message.includes('compacted') ? 'Older versions are compacted.' : error.message };
  }
}
