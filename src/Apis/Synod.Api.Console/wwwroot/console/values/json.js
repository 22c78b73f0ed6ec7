// Lays out JSON without parsing it into values, because JavaScript would round long numbers and reorder properties.

const DEPTH_MAX = 40;
const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"?|[^\s"{}[\],:]+|[{}[\],:]/g;
const LAID_OUT_CHARACTERS_MAX = 4 * 1024 * 1024;

function isObjectOrArray(text) {
  if (!/^\s*[{[]/.test(text)) return false;
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false; // The caller shows the text as it is.
  }
}

/** The text with one property or element on each line; null unless it is a JSON object or array. */
export function indented(text) {
  if (text.length > LAID_OUT_CHARACTERS_MAX || !isObjectOrArray(text)) return null;
  let result = '';
  let depth = 0;
  let previous = '';
  for (const [token] of text.matchAll(TOKEN)) {
    const closes = token === '}' || token === ']';
    const followsOpening = previous === '{' || previous === '[';
    if (closes) depth--;
    // An empty object or array stays on its line.
    if (previous === ',' || closes !== followsOpening) result += `\n${'  '.repeat(Math.min(depth, DEPTH_MAX))}`;
    result += token === ':' ? ': ' : token;
    if (token === '{' || token === '[') depth++;
    previous = token;
  }
  return result;
}

/** Splits indented JSON, or its beginning, into pieces { text, kind }. Punctuation has no kind. */
export function* piecesOf(text) {
  let end = 0;
  for (const { 0: token, index } of text.matchAll(TOKEN)) {
    if ('{}[],:'.includes(token)) continue;
    yield { text: text.slice(end, index) };
    end = index + token.length;
    const kindOfText = text[end] === ':' ? 'name' : 'string';
    yield { text: token, kind: token.startsWith('"') ? kindOfText : 'literal' };
  }
  yield { text: text.slice(end) };
}
