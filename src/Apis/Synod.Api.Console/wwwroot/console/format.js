// Conversions between Base64, text and numbers.

const SHOWN_CHARACTERS_MAX = 200;
const ARGUMENTS_MAX = 8192;
// Invisible characters, spaces that HTML drops, and a backslash that looks like the start of an escape.
const AMBIGUOUS = /[\p{Cc}\p{Cf}\p{Default_Ignorable_Code_Point}]|[^\S ]|^ | $|(?<= ) |\\(?=x)/gu;
const byteEscape = byte => `\\x${byte.charCodeAt(0).toString(16).padStart(2, '0')}`;
const textEscape = text => Array.from(atob(encode(text)), byteEscape).join('');

// Values can have megabytes, so both conversions avoid a callback for each byte.
export function encode(text) {
  const bytes = new TextEncoder().encode(text);
  let binary = '';
  for (let i = 0; i < bytes.length; i += ARGUMENTS_MAX) {
    binary += String.fromCharCode.apply(null, bytes.subarray(i, i + ARGUMENTS_MAX));
  }
  return btoa(binary);
}

/** The text of Base64 bytes; null if they are not UTF-8. */
export function decode(base64 = '') {
  const binary = atob(base64);
  const bytes = new Uint8Array(binary.length);
  for (let i = 0; i < bytes.length; i++) bytes[i] = binary.charCodeAt(i);
  const text = new TextDecoder('utf-8', { ignoreBOM: true }).decode(bytes);
  return text.includes('\ufffd') ? null : text;
}

// Long keys often differ only at their end.
const shortened = (text, max, show) => text.length <= max ? show(text)
  : `${show(text.slice(0, max / 2))}…${show(text.slice(-max / 2))}`;

/** Short text for any bytes. Invisible characters are escaped, so that different keys look different. */
export function shown(base64 = '', charactersMax = SHOWN_CHARACTERS_MAX) {
  const text = decode(base64);
  return text == null
    ? shortened(atob(base64), charactersMax, part => part.replace(AMBIGUOUS, byteEscape).replace(/[^ -~]/g, byteEscape))
    : shortened(text, charactersMax, part => part.replace(AMBIGUOUS, textEscape));
}

export const keyAfter = key => btoa(`${atob(key)}\0`);

/** The range of all keys with a prefix of text. UTF-8 has no byte 255, so the last byte can always be raised. */
export function rangeOf(prefix) {
  const bytes = atob(encode(prefix));
  const end = bytes.replace(/.$/s, last => String.fromCharCode(last.charCodeAt(0) + 1));
  return { key: btoa(bytes || '\0'), range_end: btoa(end || '\0') };
}

export const hex = id => BigInt(id).toString(16);
export const number = (value, digits = 0) =>
  value == null ? '–' : Number(value).toLocaleString('en', { maximumFractionDigits: digits });
export const milliseconds = seconds => seconds == null ? '–' : `${number(seconds * 1000, 2)} ms`;
export const clock = time => new Date(time).toLocaleTimeString('en-GB');

export function size(bytes) {
  const power = Math.min(4, Math.floor(Math.log2(bytes || 1) / 10));
  return `${number(bytes / 1024 ** power, 1)} ${['B', 'KiB', 'MiB', 'GiB', 'TiB'][power]}`;
}
