// What all tasks share: the verdict, the hints, and the question at the end.
import { badge, button, fill, h } from './shared/dom.js';
import { control, go } from './controls.js';
import { withColours } from './diagram.js';

const ADVICE = 'Step back, or start again.';

/** Stays at the top of the screen. The verdict is a TaskVerdict, and the last argument says what is chosen. */
export function goalBar({ goal, deadEnd }, verdict, chosen) {
  return h('section', { class: `card goal ${verdict}`, 'aria-label': 'Goal' },
    h('div', { class: 'row' }, h('p', { class: 'grow' }, h('b', {}, 'Goal: '), withColours(goal)),
      badge(chosen), verdict === 'Solved' && badge('Solved', 'good')),
    verdict === 'DeadEnd' && h('p', {}, badge('Dead end', 'bad'), ' ', withColours(deadEnd), ` ${ADVICE}`));
}

/** What a screen reader says after a move. */
export const news = (line, task, verdict) =>
  [line?.text, { Solved: 'Solved', DeadEnd: `Dead end. ${task?.deadEnd} ${ADVICE}` }[verdict]].filter(Boolean).join('. ');

/** The second argument is the address of the same moves without the bug of the task. */
export function quiz(task, withoutBug) {
  const response = h('p', { role: 'status' });
  const respond = (text, isRight) => {
    fill(response, isRight ? badge('Right', 'good') : badge('Not quite', 'bad'), ` ${text} `,
      isRight && h('a', { href: task.next[0] }, task.next[1]));
    response.scrollIntoView({ block: 'nearest' });
  };
  return h('section', { class: 'card stack quiz', tabindex: -1, 'aria-label': 'Question' }, h('h2', {}, task.question),
    h('div', { class: 'row' }, task.answers.map(([text, ...rest]) => button(text, () => respond(...rest)))), response,
    task.bug !== 'none' && h('a', { href: withoutBug }, 'See the same moves without the bug'));
}

export function hintButton(solution, own) {
  const isOnPath = own.every((move, i) => move === solution[i]);
  return control(isOnPath ? 'Show me a step' : 'Show me from the start',
    () => go({ moves: solution.slice(0, isOnPath ? own.length + 1 : 1) }),
    { isOff: isOnPath && own.length === solution.length, 'data-series': 'hint' });
}
