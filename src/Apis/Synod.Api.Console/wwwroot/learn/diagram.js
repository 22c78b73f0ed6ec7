// The space-time diagram. Time runs down. Each event is a row of text, and the arrows are drawn over the rows.
import { fill, h, svg } from './shared/dom.js';

// A scenario does not say when a message was sent, so its arrow begins this far above the arrival.
const SLOPE_PIXELS = 14;
const LOSS_GAP_PIXELS = 12;

export const withColours = text =>
  text.split(/\b(red|blue)\b/).map((part, i) => i % 2 ? h('b', { class: part }, part) : part);

function toneOf({ kind, text }) {
  if (kind === 'crashes' || kind === 'loses' || /no answer|refuse/i.test(text)) return 'failed';
  if (/: (chosen|learned)/.test(text)) return 'chosen';
  return text.startsWith('Accept') ? 'phase2' : kind === 'acts' ? '' : 'phase1';
}

const cross = (x, y) => svg('path', { class: 'cross', d: `M${x - 6} ${y - 6}l12 12m0-12l-12 12` });

function arrow(x1, y1, x, y2, isLost) {
  const x2 = isLost ? x - Math.sign(x - x1) * LOSS_GAP_PIXELS : x;
  const angle = Math.atan2(y2 - y1, x2 - x1) * 180 / Math.PI;
  return [
    svg('circle', { cx: x1, cy: y1, r: 2.5 }), svg('line', { x1, y1, x2, y2 }),
    isLost ? cross(x2, y2) : svg('path', { d: 'M0 0l-8-3v6z', transform: `translate(${x2} ${y2}) rotate(${angle})` }),
  ];
}

function draw(picture, heads, rows, lines) {
  const xs = heads.map(head => head.offsetLeft + head.offsetWidth / 2);
  const ys = rows.map(row => row.offsetTop + row.offsetHeight / 2);
  fill(picture, xs.map(x => svg('line', { class: 'life', x1: x, x2: x, y1: 0, y2: '100%' })), lines.map((line, i) => {
    if (!(line.lane >= 0)) return null;
    const [x, y] = [xs[line.lane], ys[i]];
    const shape = svg('g', { class: `${toneOf(line)} ${line.kind}` },
      line.from >= 0 ? arrow(xs[line.from], ys[line.sentAt] ?? y - SLOPE_PIXELS, x, y, line.kind === 'loses')
        : toneOf(line) === 'failed' ? cross(x, y) : svg('circle', { cx: x, cy: y, r: 5 }));
    rows[i].onpointerenter = () => shape.classList.add('pointed');
    rows[i].onpointerleave = () => shape.classList.remove('pointed');
    return shape;
  }));
}

function rowOf(line, lanes) {
  if (!(line.lane >= 0)) return h('li', { class: line.kind }, line.text);
  const [message, ...effects] = line.text.split(': ');
  return h('li', { class: 'row' },
    h('span', { class: 'grow' },
      h('span', { class: 'who' }, line.from >= 0 && `${lanes[line.from]} → `, lanes[line.lane], ' '), withColours(message),
      effects.length > 0 && [': ', h('span', { class: toneOf(line) }, withColours(effects.join(': ')))]),
    line.controls);
}

export function diagram(lanes, lines, signal) {
  const [heads, rows] = [lanes.map(lane => h('b', {}, lane)), lines.map(line => rowOf(line, lanes))];
  const picture = svg('svg', { 'aria-hidden': 'true' });
  const sheet = h('div', { class: 'sheet' }, h('ol', {}, rows), picture);
  const element = h('section', { class: 'card diagram', tabindex: 0, 'aria-label': 'Space-time diagram' },
    h('div', { class: 'lanes' }, heads, h('span', { class: 'muted' }, 'Time runs down')), sheet);
  element.style.setProperty('--lanes', lanes.length);
  const sizes = new ResizeObserver(() => {
    draw(picture, heads, rows, lines);
    // The latest events stay visible, however many messages wait below them.
    element.scrollTop = (sheet.querySelector('.now')?.offsetTop ?? element.scrollHeight) - element.clientHeight / 4;
    if (sheet.contains(document.activeElement)) document.activeElement.scrollIntoView({ block: 'nearest' });
  });
  sizes.observe(sheet);
  signal.addEventListener('abort', () => sizes.disconnect());
  return element;
}
