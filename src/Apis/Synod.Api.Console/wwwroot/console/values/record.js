// Explains a record of the object database as JSON.
import { bytesOf } from '../format.js';
import { Global, Instance, Reference, UnreadablePickle, readRecord } from './pickle.js';

/** See ObjectRecord in Synod.Objects.Client. Its state is a tuple of JSON, memberships and references. */
const DOTNET_CLASS = 'synod.objects.Record';
const DEPTH_MAX = 100;
/** A pickle can name one value many times, so its text can be far longer than its bytes. */
const CHARACTERS_MAX = 4 * 1024 * 1024;
const OID_BYTES = 8;

const hexOf = bytes => Array.from(bytes, byte => byte.toString(16).padStart(2, '0')).join('');

/** Python 2 has written its texts as bytes. */
function textOfBytes(bytes) {
  const text = new TextDecoder().decode(bytes);
  return /[\ufffd]|[^\P{Cc}\n\r\t]/u.test(text) ? `0x${hexOf(bytes)}` : text;
}

/** ZODB names a class directly, in a tuple with its arguments, or by its module and name. */
function classOf(type) {
  const named = Array.isArray(type) ? type[0] : type;
  if (named instanceof Global) return named.name;
  const parts = Array.isArray(named) ? named.map(part => part instanceof Uint8Array ? textOfBytes(part) : part) : [];
  return parts.length === 2 && parts.every(part => typeof part === 'string') ? parts.join('.') : null;
}

/** The target of a reference; null if it is weak or leads to another database. */
function targetOf({ id }) {
  const [oid, type] = Array.isArray(id) ? id : [id];
  return oid instanceof Uint8Array && oid.length === OID_BYTES
    ? { oid: BigInt(`0x${hexOf(oid)}`).toString(16), type: classOf(type) }
    : null;
}

class Writer {
  text = '';
  references = [];
  ancestors = new Set();

  add(text) {
    this.text += text;
    if (this.text.length > CHARACTERS_MAX) throw new UnreadablePickle();
  }

  list(opening, items, writeItem, closing) {
    this.add(opening);
    items.forEach((item, index) => {
      if (index > 0) this.add(',');
      writeItem(item);
    });
    this.add(closing);
  }

  map(entries) {
    if (!entries.every(([key]) => key instanceof Uint8Array || typeof key !== 'object')) return this.value(entries);
    this.list('{', entries, ([key, value]) => {
      this.value(key instanceof Uint8Array ? key : String(key));
      this.add(':');
      this.value(value);
    }, '}');
  }

  instance({ type, parameters, state, items, entries }) {
    this.map([
      ['class', type], parameters?.length > 0 && ['arguments', parameters], state !== undefined && ['state', state],
      items.length > 0 && ['items', items], entries.size > 0 && ['entries', entries],
    ].filter(Boolean));
  }

  reference(reference) {
    const target = targetOf(reference);
    if (!target) return this.map([['reference', reference.id]]);
    this.references.push(target);
    this.value(`→ 0x${target.oid}`);
  }

  value(value) {
    if (value instanceof Uint8Array) return this.value(textOfBytes(value));
    if (value instanceof Global) return this.value(value.name);
    if (typeof value === 'string') return this.add(JSON.stringify(value));
    if (typeof value === 'number' && !Number.isFinite(value)) return this.value(String(value));
    if (value === null || typeof value !== 'object') return this.add(String(value));
    if (this.ancestors.has(value)) return this.value('(a value that contains this one)');
    if (this.ancestors.size === DEPTH_MAX) throw new UnreadablePickle();
    this.ancestors.add(value);
    if (value instanceof Reference) this.reference(value);
    else if (value instanceof Instance) this.instance(value);
    else if (value instanceof Map) this.map([...value]);
    else this.list('[', value, item => this.value(item), ']');
    this.ancestors.delete(value);
  }
}

/** The type of a Base64 record, its state as json, and its references in their order; null if it is unreadable. */
export function explain(base64) {
  try {
    const { type, state } = readRecord(bytesOf(base64));
    if (classOf(type) === DOTNET_CLASS && state?.[0] instanceof Uint8Array) {
      const references = state.filter(each => each instanceof Reference).map(targetOf).filter(Boolean);
      return { type: 'An object of a C# program', json: new TextDecoder().decode(state[0]), references };
    }
    const writer = new Writer();
    writer.value(state instanceof Map || Array.isArray(state) ? state : [state]);
    return { type: classOf(type), json: writer.text, references: writer.references };
  } catch (error) {
    if (error instanceof UnreadablePickle) return null;
    throw error;
  }
}
