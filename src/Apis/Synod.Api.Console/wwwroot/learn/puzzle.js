// The tasks beyond basic Paxos: the user chooses among the actions of a world of the explorer.
import { button, byId, h, say } from './shared/dom.js';
import { BACK, control, go, heading } from './controls.js';
import { diagram } from './diagram.js';
import { ask } from './engine.js';
import { goalBar, hintButton, news, quiz } from './quiz.js';

const WITHOUT_BUG = 'These are the real classes, without the bug. No order of moves reaches the goal of the task.';

export async function puzzle(parameters, signal, task) {
  const isTask = task.bug === 'none' || parameters.get('bug') !== 'none';
  const wanted = parameters.get('moves')?.split(',').filter(Boolean) ?? [];
  const run = await ask('Solve', task.world, isTask, wanted.join());
  const reword = text => (task.words ?? []).reduce((result, [from, to]) => result.replaceAll(from, to), text);
  const lanes = run.lanes.map(reword);
  const lines = run.lines.map(line => ({ ...line, text: reword(line.text) }));
  const offers = run.next.map(({ name, ...line }) => ({
    ...line,
    text: reword(line.text),
    kind: 'waiting',
    controls: button('Do', () => go({ moves: [...run.moves, name] }),
      { class: 'small deliver', 'data-series': 'Do', 'aria-label': `Do at ${lanes[line.lane]}: ${reword(line.text)}` }),
  }));
  const prompt = { kind: 'now', text: offers.length ? 'What happens next?' : 'No move is left. Step back, or start again.' };
  const isSolved = run.verdict === 'Solved';

  say(byId('latest'), news(lines.at(-1), task, run.verdict));
  return [
    heading(task.title, isTask ? task.text : WITHOUT_BUG),
    goalBar(isTask ? task : { goal: 'See what stops the same moves.' }, run.verdict, reword(run.chosen)),
    run.moves.length < wanted.length && h('p', { class: 'notice' }, `Only the first ${run.moves.length} moves are possible here.`),
    isSolved && quiz(task, `#${task.world}?bug=none&moves=${[...run.start, ...run.moves]}`),
    h('div', { class: 'processes' }, run.states.map((state, lane) => h('div', { class: 'card process' },
      h('div', {}, h('b', {}, lanes[lane]), ' ', h('span', { class: 'muted' }, task.roles[lane])),
      h('p', {}, reword(state).replace(', ', '\n'))))),
    h('div', { class: 'row' },
      control('Step back', () => go({ moves: run.moves.slice(0, -1) }), { ...BACK, isOff: !run.moves.length }),
      control('Start again', () => go({ moves: null }), { isOff: !run.moves.length }),
      isTask ? hintButton(run.solution, run.moves) : h('a', { href: task.next[0] }, task.next[1])),
    diagram(lanes, isSolved ? lines : [...lines, prompt, ...offers], signal),
  ];
}
