// Reads the two pickles of a ZODB record into plain data. It follows the stack of the pickle machine, and runs nothing.
// Lists, tuples and sets become arrays, dictionaries become maps, and bytes become Uint8Array.

const VALUES_MAX = 500_000;
const INTEGER_BYTES_MAX = 256;

/** The record is damaged, too large, or uses an operation that this reader lacks. */
export class UnreadablePickle extends Error {}

export class Global {
  constructor(module, name) {
    this.name = `${module}.${name}`;
  }
}

/** What Python would get by calling a class. A subclass of list or dict also gets items or entries. */
export class Instance {
  constructor(type, parameters) {
    Object.assign(this, { type, parameters, state: undefined, items: [], entries: new Map() });
  }
}

/** Another object. Its id is the number as eight bytes, a tuple of that and a class, or a list for a weak reference. */
export class Reference {
  constructor(id) {
    this.id = id;
  }
}

function demand(condition) {
  if (!condition) throw new UnreadablePickle();
}

class Machine {
  at = 0;
  stack = [];
  marks = [];
  memo = new Map();

  constructor(bytes) {
    this.bytes = bytes;
  }

  take(count) {
    demand(count <= this.bytes.length - this.at);
    this.at += count;
    return this.bytes.subarray(this.at - count, this.at);
  }

  unsigned(count) {
    return this.take(count).reduceRight((value, byte) => value * 256 + byte, 0);
  }

  signed(count) {
    demand(count <= INTEGER_BYTES_MAX);
    return BigInt.asIntN(8 * count, this.take(count).reduceRight((value, byte) => value * 256n + BigInt(byte), 0n));
  }

  text(count) {
    return new TextDecoder('utf-8', { ignoreBOM: true }).decode(this.take(count));
  }

  line() {
    const end = this.bytes.indexOf(0x0a, this.at);
    demand(end >= 0);
    return this.text(end + 1 - this.at).slice(0, -1);
  }

  pop(count) {
    demand(count <= this.stack.length);
    return this.stack.splice(this.stack.length - count);
  }

  popToMark() {
    demand(this.marks.length > 0);
    return this.stack.splice(this.marks.pop());
  }

  get top() {
    demand(this.stack.length > 0);
    return this.stack.at(-1);
  }

  append(items) {
    const list = this.top instanceof Instance ? this.top.items : this.top;
    demand(Array.isArray(list));
    items.forEach(item => list.push(item));
  }

  set(items) {
    const map = this.top instanceof Instance ? this.top.entries : this.top;
    demand(map instanceof Map && items.length % 2 === 0);
    for (let i = 0; i < items.length; i += 2) map.set(items[i], items[i + 1]);
  }

  recall(place) {
    demand(this.memo.has(place));
    return this.memo.get(place);
  }

  build([state]) {
    demand(this.top instanceof Instance);
    this.top.state = state;
  }
}

/** Protocol 1 writes truth values and long integers as text. */
function integerOf(text) {
  if (text === '00' || text === '01') return text === '01';
  demand(/^-?\d+L?$/.test(text) && text.length <= INTEGER_BYTES_MAX);
  return BigInt(text.replace('L', ''));
}

function globalOf([module, name]) {
  demand(typeof module === 'string' && typeof name === 'string');
  return new Global(module, name);
}

/** The operations that push a value, by the codes of Python's module pickletools. */
const VALUES = {
  N: () => null,
  '\x88': () => true,
  '\x89': () => false,
  K: m => m.unsigned(1),
  M: m => m.unsigned(2),
  J: m => m.signed(4),
  '\x8a': m => m.signed(m.unsigned(1)),
  I: m => integerOf(m.line()),
  L: m => integerOf(m.line()),
  G: m => new DataView(m.take(8).slice().buffer).getFloat64(0),
  X: m => m.text(m.unsigned(4)),
  '\x8c': m => m.text(m.unsigned(1)),
  C: m => m.take(m.unsigned(1)),
  U: m => m.take(m.unsigned(1)),
  B: m => m.take(m.unsigned(4)),
  T: m => m.take(m.unsigned(4)),
  ')': () => [],
  ']': () => [],
  '\x8f': () => [],
  '}': () => new Map(),
  t: m => m.popToMark(),
  '\x91': m => m.popToMark(),
  '\x85': m => m.pop(1),
  '\x86': m => m.pop(2),
  '\x87': m => m.pop(3),
  c: m => globalOf([m.line(), m.line()]),
  '\x93': m => globalOf(m.pop(2)),
  R: m => new Instance(...m.pop(2)),
  '\x81': m => new Instance(...m.pop(2)),
  Q: m => new Reference(...m.pop(1)),
  h: m => m.recall(m.unsigned(1)),
  j: m => m.recall(m.unsigned(4)),
};

/** The other operations. */
const EFFECTS = {
  '\x80': m => m.take(1),
  '\x95': m => m.take(8),
  '(': m => m.marks.push(m.stack.length),
  0: m => m.pop(1),
  1: m => m.popToMark(),
  q: m => m.memo.set(m.unsigned(1), m.top),
  r: m => m.memo.set(m.unsigned(4), m.top),
  '\x94': m => m.memo.set(m.memo.size, m.top),
  a: m => m.append(m.pop(1)),
  e: m => m.append(m.popToMark()),
  '\x90': m => m.append(m.popToMark()),
  s: m => m.set(m.pop(2)),
  u: m => m.set(m.popToMark()),
  b: m => m.build(m.pop(1)),
};

function readPickle(machine) {
  for (let steps = 0; steps < VALUES_MAX; steps++) {
    const code = String.fromCharCode(machine.unsigned(1));
    if (code === '.') return machine.pop(1)[0];
    demand(code in VALUES || code in EFFECTS);
    if (code in VALUES) {
      const value = VALUES[code](machine);
      machine.stack.push(value);
    } else {
      EFFECTS[code](machine);
    }
  }
  throw new UnreadablePickle();
}

/** The class and the state of a record. ZODB writes both with one memo. Throws UnreadablePickle. */
export function readRecord(bytes) {
  const machine = new Machine(bytes);
  return { type: readPickle(machine), state: readPickle(machine) };
}
