// What all tasks share: the hints, and the question at the end.
import { badge, button, fill, h } from './shared/dom.js';
import { go } from './controls.js';

/** The second argument is the address of the same moves without the bug of the task. */
export function quiz(task, withoutBug) {
  const response = h('p', { role: 'status' });
  const respond = (text, isRight) => fill(response,
    isRight ? badge('Right', 'good') : badge('Not quite', 'bad'), ` ${text} `,
    isRight && h('a', { href: task.next[0] }, task.next[1]));
  return h('section', { class: 'card stack quiz' }, h('h2', {}, badge('Solved', 'good'), ' ', task.question),
    h('div', { class: 'row' }, task.answers.map(([text, ...rest]) => button(text, () => respond(...rest)))), response,
    task.bug !== 'none' && h('a', { href: withoutBug }, 'See the same moves without the bug'));
}

export function hintButton(solution, own) {
  const isOnPath = own.every((move, i) => move === solution[i]);
  return button(isOnPath ? 'Show me a step' : 'Show me from the start',
    () => go({ moves: solution.slice(0, isOnPath ? own.length + 1 : 1) }),
    { disabled: isOnPath && own.length === solution.length });
}
