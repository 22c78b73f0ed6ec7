// The ways to show the bytes of a value. A form has a name, a length, and start(count) for its first characters.
import { decode, slice } from '../format.js';
import { indented } from './json.js';

const ROW_BYTES = 16;
const ROW_CHARACTERS = 75;
// Logs have line ends, tabs and the escapes of terminals. Other control characters mean binary data.
// eslint-disable-next-line no-control-regex
const BINARY = /[\0-\x08\x0e-\x1a\x1c-\x1f]/;

const digits = (value, count) => value.toString(16).padStart(count, '0');
const formOf = (name, text) => ({ name, length: text.length, start: count => slice(text, 0, count) });

function hexRow(bytes, offset) {
  const row = bytes.slice(offset, offset + ROW_BYTES);
  const codes = Array.from(row, byte => digits(byte.charCodeAt(0), 2)).join(' ');
  return `${digits(offset, 6)}  ${codes.padEnd(3 * ROW_BYTES)} ${row.replace(/[^ -~]/g, '·')}`;
}

function hexForm(base64) {
  const bytes = atob(base64);
  const rows = Math.ceil(bytes.length / ROW_BYTES);
  const start = count => Array.from(
    { length: Math.min(rows, Math.ceil(count / ROW_CHARACTERS)) }, (_, row) => hexRow(bytes, row * ROW_BYTES)).join('\n');
  return { name: 'Hex', length: rows * ROW_CHARACTERS, start };
}

/** The text of a value; null if it is binary. The bytes of a cut value can end inside a letter. */
export function textOf(base64, isCut = false) {
  const text = decode(base64, isCut);
  return text == null || BINARY.test(text) ? null : text;
}

/** The forms of a value, the most readable one first. The caller can supply JSON that explains binary data. */
export function formsOf(base64 = '', { isCut, json } = {}) {
  const text = textOf(base64, isCut);
  const laidOut = indented(json ?? text ?? '');
  return [laidOut && formOf('JSON', laidOut), text != null && formOf('Text', text), hexForm(base64)].filter(Boolean);
}
