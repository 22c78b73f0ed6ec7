// The tasks and free play: the user makes the moves.
import { badge, button, byId, h, say } from './shared/dom.js';
import { BACK, FORWARD, go, heading, picker } from './controls.js';
import { diagram, withColours } from './diagram.js';
import { ask, catalog } from './engine.js';
import { hintButton, quiz } from './quiz.js';

const ROLES = { p: 'proposer', a: 'acceptor', l: 'learner' };
const FREE_PLAY = 'You are the network, and you cause the crashes. Try to get both red and blue chosen. '
  + 'With the real classes you cannot; with a planted bug you can.';

export async function sandbox(parameters, signal, task) {
  const [bug, start] = [task?.bug ?? parameters.get('bug') ?? 'none', task?.start ?? []];
  const wanted = parameters.get('moves')?.split(',').filter(Boolean) ?? [];
  const run = await ask('Play', bug, [...start, ...wanted].join());
  const own = run.moves.slice(start.length);
  const move = (text, name, more) => button(text, () => go({ moves: [...own, name] }), { disabled: run.isOver, ...more });
  const small = (verb, target, label = target) => move(verb, `${verb.toLowerCase()}:${target}`,
    { class: `small ${verb === 'Begin' ? 'primary' : verb.toLowerCase()}`, 'aria-label': `${verb} ${label}` });

  const processes = run.processes.map(({ state, isDown }, lane) => {
    const name = run.lanes[lane];
    return h('div', { class: `card process ${isDown ? 'down' : ''}` },
      h('div', {}, h('b', {}, name), ' ', h('span', { class: 'muted' }, ROLES[name[0]])),
      h('p', {}, withColours(state.replace(', ', '\n'))),
      h('div', { class: 'row' }, name[0] === 'p' && !isDown && small('Begin', name), small(isDown ? 'Restart' : 'Crash', name)));
  });
  const waiting = run.isOver ? [] : [
    { kind: 'now', text: run.network.length ? 'In the network' : 'The network is empty. Press Begin at a proposer.' },
    ...run.network.map(message => ({
      ...message, kind: 'waiting',
      controls: h('span', { class: 'row' }, ['Deliver', 'Drop', 'Duplicate', 'Delay'].map(verb =>
        small(verb, message.name, `${message.text} from ${run.lanes[message.from]} to ${run.lanes[message.lane]}`))),
    })),
  ];
  const verdict = [['Nothing is chosen'], [`${run.chosen} is chosen`, 'good'], ['Two values are chosen', 'bad']];

  say(byId('latest'), run.lines.at(-1)?.text ?? '');
  return [
    heading(task?.title ?? 'Free play', task?.text ?? FREE_PLAY),
    own.length < wanted.length && h('p', { class: 'notice' }, `Only the first ${own.length} moves are possible here.`),
    run.isOver && run.chosen.length < 2 && h('p', { class: 'notice' }, 'This run has reached its limit. Start again.'),
    task?.isSolved(run) ? quiz(task, `#play?moves=${run.moves}`) : task?.notice?.(run) && h('p', { class: 'notice' }, task.notice(run)),
    h('div', { class: 'processes' }, processes),
    h('div', { class: 'row' },
      button('Step back', () => go({ moves: own.slice(0, -1) }), { ...BACK, disabled: !own.length }),
      move('Deliver next', `deliver:${run.network[0]?.name}`, { ...FORWARD, disabled: run.isOver || !run.network.length }),
      button('Start again', () => go({ moves: null }), { disabled: !own.length }),
      task ? hintButton(task.solution, own) : picker('Planted bug', (await catalog).bugs, bug, name => go({ bug: name })),
      h('span', { class: 'grow' }), badge(...verdict[run.chosen.length])),
    diagram(run.lanes, [...run.lines, ...waiting], signal),
  ];
}
