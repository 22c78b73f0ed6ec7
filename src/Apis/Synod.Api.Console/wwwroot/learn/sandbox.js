// The tasks and free play: the user makes the moves.
import { byId, h, say } from './shared/dom.js';
import { BACK, FORWARD, control, go, heading, picker } from './controls.js';
import { diagram, withColours } from './diagram.js';
import { ask, catalog } from './engine.js';
import { goalBar, hintButton, news, quiz } from './quiz.js';

const ROLES = { p: 'proposer', a: 'acceptor', l: 'learner' };
const FREE_PLAY = {
  title: 'Free play',
  text: 'You are the network, and you cause the crashes. Try to get both red and blue chosen. '
    + 'With the real classes you cannot; with a planted bug you can.',
  goal: 'Get both red and blue chosen.',
};

export async function sandbox(parameters, signal, task, taskName) {
  const bug = parameters.get('bug') ?? 'none';
  const wanted = parameters.get('moves')?.split(',').filter(Boolean) ?? [];
  const run = await (task ? ask('PlayTask', taskName, wanted.join()) : ask('Play', bug, wanted.join()));
  const own = run.moves;
  const move = (text, name, more) => control(text, () => go({ moves: [...own, name] }), { isOff: run.isOver, ...more });
  const small = (verb, target, series, label = target) => move(verb, `${verb.toLowerCase()}:${target}`, {
    class: `small ${verb === 'Begin' ? 'primary' : verb.toLowerCase()}`, 'data-series': series, 'aria-label': `${verb} ${label}`,
  });

  const processes = run.processes.map(({ state, isDown }, lane) => {
    const name = run.lanes[lane];
    return h('div', { class: `card process ${isDown ? 'down' : ''}` },
      h('div', {}, h('b', {}, name), ' ', h('span', { class: 'muted' }, ROLES[name[0]])),
      h('p', {}, withColours(state.replace(', ', '\n'))),
      h('div', { class: 'row' }, name[0] === 'p' && !isDown && small('Begin', name), small(isDown ? 'Restart' : 'Crash', name, 'power')));
  });
  const waiting = run.isOver ? [] : [
    { kind: 'now', text: run.network.length ? 'In the network' : 'The network is empty. Press Begin at a proposer.' },
    ...run.network.map(message => ({
      ...message, kind: 'waiting',
      controls: h('span', { class: 'row' }, ['Deliver', 'Drop', 'Duplicate', 'Delay'].map(verb =>
        small(verb, message.name, verb, `${message.text} from ${run.lanes[message.from]} to ${run.lanes[message.lane]}`))),
    })),
  ];
  const chosen = ['Nothing is chosen', `${run.chosen} is chosen`, 'Two values are chosen'][run.chosen.length];
  const page = task ?? FREE_PLAY;

  say(byId('latest'), news(run.lines.at(-1), task, run.verdict));
  return [
    heading(page.title, page.text),
    goalBar(page, run.verdict ?? 'Open', chosen),
    own.length < wanted.length && h('p', { class: 'notice' }, `Only the first ${own.length} moves are possible here.`),
    run.isOver && run.chosen.length < 2 && h('p', { class: 'notice' }, 'This run has reached its limit. Start again.'),
    run.verdict === 'Solved' && quiz(task, `#play?moves=${[...run.start, ...own]}`),
    h('div', { class: 'processes' }, processes),
    h('div', { class: 'row' },
      control('Step back', () => go({ moves: own.slice(0, -1) }), { ...BACK, isOff: !own.length }),
      move('Deliver next', `deliver:${run.network[0]?.name}`, { ...FORWARD, isOff: run.isOver || !run.network.length }),
      control('Start again', () => go({ moves: null }), { isOff: !own.length }),
      task ? hintButton(run.solution, own) : picker('Planted bug', (await catalog).bugs, bug, name => go({ bug: name }))),
    diagram(run.lanes, [...run.lines, ...waiting], signal),
  ];
}
