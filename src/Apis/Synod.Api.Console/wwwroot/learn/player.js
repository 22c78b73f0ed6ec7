// Scenarios and counter-examples: the moves are given, and the user steps through them.
import { button, byId, h, say } from './shared/dom.js';
import { BACK, FORWARD, control, go, heading, picker } from './controls.js';
import { diagram } from './diagram.js';
import { ask, catalog, counterExample } from './engine.js';
import { showPage } from './view.js';

const EVENT_MS = 800;
const REMARK_MS = 2200;
const SEED_MAX = 100000;

export function player({ lanes, lines, closing }, parameters, signal, { firstStep, choice, onward }) {
  const step = Math.max(1, Math.min(lines.length, parseInt(parameters.get('step')) || firstStep));
  const [last, isAtEnd] = [lines[step - 1], step === lines.length];
  const isPlaying = parameters.has('playing') && !isAtEnd;
  const stepTo = to => () => go({ step: to, playing: null });
  if (isPlaying) setTimeout(() => signal.aborted || go({ step: step + 1, playing: 1 }), last.lane < 0 ? REMARK_MS : EVENT_MS);
  say(byId('latest'), last.text);
  return [
    h('div', { class: 'row' }, choice,
      button(isPlaying ? 'Pause' : 'Play', isPlaying ? stepTo(step) : () => go({ playing: 1, step: isAtEnd ? 1 : step + 1 }),
        { class: 'primary', 'aria-label': 'Play or pause' }),
      control('Step back', stepTo(step - 1), { ...BACK, isOff: step === 1 }),
      control('Step', stepTo(step + 1), { ...FORWARD, isOff: isAtEnd }),
      control('Show all', stepTo(lines.length), { isOff: isAtEnd }),
      h('span', { class: 'muted' }, `Row ${step} of ${lines.length}`)),
    diagram(lanes, lines.slice(0, step), signal),
    isAtEnd && h('div', { class: 'notice row end' }, h('p', { class: 'closing grow' }, `${closing}.`), onward),
  ];
}

export async function scenario(parameters, signal) {
  const all = [...(await catalog).scenarios, { name: 'random', title: 'Random messages and faults' }];
  const name = parameters.get('name') ?? all[0].name;
  const story = await (name === 'random' ? ask('TellRandom', parameters.get('seed') ?? '1') : ask('Tell', name));
  const next = all[all.findIndex(each => each.name === name) + 1];
  return [
    heading(story.title, 'A script decides which messages arrive. Their content and the result come from the classes.'),
    player(story, parameters, signal, {
      firstStep: story.lines.findIndex(line => line.from >= 0) + 1,
      choice: picker('Scenario', all, name, picked => go({ name: picked, step: null, playing: null })),
      onward: next ? h('a', { href: `#scenario?name=${next.name}` }, `Next: ${next.title}`)
        : h('a', { href: `#scenario?name=random&seed=${Math.ceil(Math.random() * SEED_MAX)}` }, 'Another run'),
    }),
  ];
}

export async function search(parameters, signal) {
  const { bugs } = await catalog;
  const bug = parameters.get('bug') ?? bugs[1].name;
  const choice = picker('Planted bug', bugs, bug, name => go({ bug: name, step: null, playing: null }));
  const top = heading('Find a counter-example',
    'Plant a bug. Your browser tries every order of events, shortest first, until two values are chosen.');
  const waiting = setTimeout(() => signal.aborted || showPage('search', [top, h('div', { class: 'row' }, choice),
    h('label', { class: 'card' }, 'Searching …', h('progress'))]));
  const story = await counterExample(bug, signal).finally(() => clearTimeout(waiting));
  const onward = h('a', { href: `#play?bug=${bug}` }, 'Try it yourself');
  return [top, player(story, parameters, signal, { firstStep: Infinity, choice, onward })];
}
