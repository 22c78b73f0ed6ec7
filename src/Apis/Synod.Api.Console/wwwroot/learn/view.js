// Each move replaces the whole page. This keeps the user's place in it.
// Controls with the same data-series stand for each other, such as the Deliver buttons of all messages.
import { byId, fill } from './shared/dom.js';

const GAP_PIXELS = 8;
const page = byId('page');
const seriesOf = control => [...page.querySelectorAll(`[data-series="${control.dataset.series}"]`)];
let shownName;

/** Replaces the content. The name tells another page from the next move on the same one. */
export function showPage(name, content) {
  const focused = document.activeElement;
  const place = seriesOf(focused).indexOf(focused);
  const top = focused.getBoundingClientRect().top;
  const hadResult = page.querySelector('.quiz, .end') !== null;
  fill(page, content);
  // The browser must not scroll a control behind the goal.
  const covered = page.querySelector('.goal')?.offsetHeight ?? 0;
  document.documentElement.style.scrollPaddingTop = `${covered + GAP_PIXELS}px`;

  if (name !== shownName) {
    if (shownName) document.querySelector('main').focus({ preventScroll: true });
    scrollTo(0, 0);
    shownName = name;
    return;
  }
  if (place >= 0) {
    const series = seriesOf(focused);
    (series[place] ?? series.at(-1) ?? page.querySelector('.diagram'))?.focus({ preventScroll: true });
  }
  // A button stays under the finger when the texts above it grow. The diagram scrolls by itself.
  if (document.activeElement.matches('#page button:not(.diagram *)')) {
    scrollBy(0, document.activeElement.getBoundingClientRect().top - top);
  }
  if (!hadResult) showResult();
}

function showResult() {
  const quiz = page.querySelector('.quiz');
  quiz?.focus({ preventScroll: true });
  quiz?.scrollIntoView({ block: 'nearest' });
  if (page.querySelector('.end')) page.scrollIntoView({ block: 'end' });
}

/** The waiting message that the arrow key up or down selects. From any other button, down leads to the first one. */
export function neighbour({ key, target }) {
  if (!['ArrowUp', 'ArrowDown'].includes(key) || !target.matches('#page button')) return null;
  if (!target.matches('.diagram *')) return key === 'ArrowDown' ? page.querySelector('.diagram button') : null;
  const series = seriesOf(target);
  return series[series.indexOf(target) + (key === 'ArrowDown' ? 1 : -1)] ?? target;
}
