// Compares two texts line by line.

/** The search takes time and memory for each edit. Texts with more edits count as replaced. */
const EDITS_MAX = 500;

/** How many elements two sequences share at their start, and how many others at their end. */
export function commonEnds(before, after) {
  const shorter = Math.min(before.length, after.length);
  let head = 0;
  while (head < shorter && before[head] === after[head]) head++;
  let tail = 0;
  while (tail < shorter - head && before.at(-1 - tail) === after.at(-1 - tail)) tail++;
  return { head, tail };
}

const rowsOf = (kind, lines) => lines.map(text => ({ kind, text }));

/**
 * Myers's search for the fewest edits. A path has used i lines of before, and j lines of after. For each difference
 * i - j, only the path that has come furthest is kept. Returns the last step of the complete path, or null.
 */
function search(before, after) {
  const paths = new Map();
  const advance = (previous, kind, i, j) => {
    const step = { previous, kind, start: i, i, j };
    while (step.i < before.length && before[step.i] === after[step.j]) {
      step.i++;
      step.j++;
    }
    paths.set(i - j, step);
  };
  advance(null, null, 0, 0);
  for (let edits = 1; edits <= EDITS_MAX; edits++) {
    const last = paths.get(before.length - after.length);
    if (last?.i === before.length) return last;
    for (let difference = -edits; difference <= edits; difference += 2) {
      const adding = paths.get(difference + 1);
      const removing = paths.get(difference - 1);
      const mayAdd = adding?.j < after.length;
      const mayRemove = removing?.i < before.length;
      if (mayAdd && (!mayRemove || removing.i < adding.i)) advance(adding, 'added', adding.i, adding.j + 1);
      else if (mayRemove) advance(removing, 'removed', removing.i + 1, removing.j);
    }
  }
  return null;
}

function align(before, after) {
  const last = search(before, after);
  if (!last) return rowsOf('removed', before).concat(rowsOf('added', after));
  const pieces = [];
  for (let step = last; step; step = step.previous) {
    pieces.push(rowsOf('same', before.slice(step.start, step.i)));
    if (step.kind === 'added') pieces.push(rowsOf('added', [after[step.previous.j]]));
    if (step.kind === 'removed') pieces.push(rowsOf('removed', [before[step.previous.i]]));
  }
  return pieces.reverse().flat();
}

/** If as many lines follow as were removed, each one gets the text of its counterpart as its property other. */
function pair(rows) {
  for (let start = 0; start < rows.length;) {
    let middle = start;
    while (rows[middle]?.kind === 'removed') middle++;
    let end = middle;
    while (rows[end]?.kind === 'added') end++;
    if (middle - start === end - middle) {
      for (let i = 0; i < middle - start; i++) {
        rows[start + i].other = rows[middle + i].text;
        rows[middle + i].other = rows[start + i].text;
      }
    }
    start = Math.max(end, start + 1);
  }
  return rows;
}

/** All lines of both texts as rows { kind, text, other }. The kinds are same, removed and added. */
export function diff(beforeText, afterText) {
  const before = beforeText ? beforeText.split('\n') : [];
  const after = afterText ? afterText.split('\n') : [];
  const { head, tail } = commonEnds(before, after);
  return rowsOf('same', before.slice(0, head)).concat(
    pair(align(before.slice(head, before.length - tail), after.slice(head, after.length - tail))),
    rowsOf('same', before.slice(before.length - tail)));
}
