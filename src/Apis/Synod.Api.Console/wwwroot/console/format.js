// Conversions between Base64, text and numbers.

const SHOWN_CHARACTERS_MAX = 200;
const PREVIEW_CHARACTERS_MAX = 60;
const ARGUMENTS_MAX = 8192;
// Invisible characters, spaces that HTML drops, and a backslash that looks like the start of an escape.
const AMBIGUOUS = /[\p{Cc}\p{Cf}\p{Default_Ignorable_Code_Point}]|[^\S ]|^ | $|(?<= ) |\\(?=x)/gu;
/** Characters that a reader of a whole value could miss. Line feeds, tabs and the joiners of emojis are not among them. */
export const INVISIBLE = /([^\P{Cc}\n\t]|(?<![\p{Extended_Pictographic}\p{Emoji_Modifier}]\ufe0f?)[\p{Cf}\p{Default_Ignorable_Code_Point}])/gu;
const byteEscape = byte => `\\x${byte.charCodeAt(0).toString(16).padStart(2, '0')}`;
export const escaped = text => Array.from(atob(encode(text)), byteEscape).join('');

// Values can have megabytes, so both conversions avoid a callback for each byte.
export function encode(text) {
  const bytes = new TextEncoder().encode(text);
  let binary = '';
  for (let i = 0; i < bytes.length; i += ARGUMENTS_MAX) {
    binary += String.fromCharCode.apply(null, bytes.subarray(i, i + ARGUMENTS_MAX));
  }
  return btoa(binary);
}

export function bytesOf(base64) {
  const binary = atob(base64);
  const bytes = new Uint8Array(binary.length);
  for (let i = 0; i < bytes.length; i++) bytes[i] = binary.charCodeAt(i);
  return bytes;
}

/** The text of Base64 bytes; null if they are not UTF-8. Of the beginning of a value, half a last letter is dropped. */
export function decode(base64 = '', isCut = false) {
  const bytes = bytesOf(base64);
  try {
    return new TextDecoder('utf-8', { ignoreBOM: true, fatal: true }).decode(bytes, { stream: isCut });
  } catch {
    return null; // The decoder throws for invalid bytes.
  }
}

/** Like String.slice, but both ends move back if they lie inside a surrogate pair. */
export function slice(text, from, to = text.length) {
  const border = at => /[\udc00-\udfff]/.test(text[at] ?? '') ? at - 1 : at;
  return text.slice(border(from), border(to));
}

// Long keys often differ only at their end.
const shortened = (text, max, show) => text.length <= max ? show(text)
  : `${show(slice(text, 0, max / 2))}…${show(slice(text, text.length - max / 2))}`;

/** Short text for any bytes. Invisible characters are escaped, so that different keys look different. */
export function shown(base64 = '', charactersMax = SHOWN_CHARACTERS_MAX) {
  const text = decode(base64);
  return text == null
    ? shortened(atob(base64), charactersMax, part => part.replace(AMBIGUOUS, byteEscape).replace(/[^ -~]/g, byteEscape))
    : shortened(text, charactersMax, part => part.replace(AMBIGUOUS, escaped));
}

/** One short line for a list, from a Base64 value, or from the beginning of one that has this many bytes. */
export function preview(start = '', bytes = 0) {
  const isCut = bytes > atob(start).length;
  const text = decode(start, isCut)?.replace(/\s+/g, ' ').trim();
  const all = text ?? atob(start);
  const first = slice(all, 0, PREVIEW_CHARACTERS_MAX);
  return shown(text == null ? btoa(first) : encode(first.trimEnd())) + (isCut || all.length > PREVIEW_CHARACTERS_MAX ? '…' : '');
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
export const counted = (count, noun) => `${number(count)} ${noun}${count === 1 ? '' : 's'}`;
export const milliseconds = seconds => seconds == null ? '–' : `${number(seconds * 1000, 2)} ms`;
export const clock = time => new Date(time).toLocaleTimeString('en-GB');
export const date = time => time ? new Date(time).toLocaleString('en-GB') : '–';

export function size(bytes) {
  const power = Math.min(4, Math.floor(Math.log2(bytes || 1) / 10));
  return `${number(bytes / 1024 ** power, 1)} ${['B', 'KiB', 'MiB', 'GiB', 'TiB'][power]}`;
}
