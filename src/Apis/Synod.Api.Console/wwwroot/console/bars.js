// A bar chart as a list, so that its labels are text and links.
import { h } from './shared/dom.js';

function segment(name, share) {
  const element = h('span', { class: name });
  // The content security policy refuses the attribute style.
  element.style.width = `${100 * share}%`;
  return element;
}

/**
 * Each item has a label, a value, and two figures. Optional are an href, the part of the value that is drawn lighter,
 * and isRest for the sum of all that has no bar of its own.
 */
export function bars(name, items) {
  const largest = Math.max(1, ...items.map(item => item.value));
  const bar = ({ label, href, value, lighter = 0, isRest, figures: [first, second] }) => h('li', { class: isRest && 'rest' },
    h(href ? 'a' : 'div', { href: href || null },
      h('span', { class: 'label' }, label), h('span', { class: 'muted' }, second), h('b', {}, first),
      h('span', { class: 'track' }, segment('solid', (value - lighter) / largest), segment('lighter', lighter / largest))));
  return h('ol', { class: 'bars', 'aria-label': name }, items.map(bar));
}
