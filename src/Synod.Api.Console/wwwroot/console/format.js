// Conversions between Base64, text and numbers.

const SHOWN_CHARACTERS_MAX = 200;
const INVISIBLE = /[\p{Cc}\p{Cf}]/gu;
const hexEscape = c => `\\x${c.codePointAt(0).toString(16).padStart(2, '0')}`;

export const encode = text => btoa(Array.from(new TextEncoder().encode(text), b => String.fromCharCode(b)).join(''));

/** The text of Base64 bytes; null if they are not UTF-8. */
export function decode(base64 = '') {
  const text = new TextDecoder('utf-8', { ignoreBOM: true }).decode(Uint8Array.from(atob(base64), c => c.charCodeAt(0)));
  return text.includes('\ufffd') ? null : text;
}

/** Short text for any bytes. Invisible characters are escaped, so that different keys look different. */
export function shown(base64 = '') {
  const text = decode(base64)?.replace(INVISIBLE, hexEscape) ?? atob(base64).replace(/[^ -~]/g, hexEscape);
  return text.length > SHOWN_CHARACTERS_MAX ? `${text.slice(0, SHOWN_CHARACTERS_MAX)}…` : text;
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
