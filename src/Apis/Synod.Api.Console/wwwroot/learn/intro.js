// The first screen: one undisturbed ballot, which plays by itself.
import { h } from './shared/dom.js';
import { heading } from './controls.js';
import { ask } from './engine.js';
import { player } from './player.js';

const STEPS = [
  ['begin:p1', 'The proposer p1 wants the value red. It begins a ballot, and sends Prepare to the three acceptors.'],
  ['deliver:Prepare-1.p1-a1', 'The acceptor a1 promises to refuse every lower ballot from now on.'],
  ['deliver:Prepare-1.p1-a2', 'So does a2. Two of three are a quorum, so nothing has to wait for a3.'],
  ['deliver:Promise-1.p1-a1', 'A promise also reports what its acceptor has accepted before. Here that is nothing.'],
  ['deliver:Promise-1.p1-a2', 'A quorum has promised, and has reported no value. So p1 may propose its own.'],
  ['deliver:Accept-1.p1-a1', 'a1 has promised no higher ballot meanwhile, so it accepts the value.'],
  ['deliver:Accept-1.p1-a2', 'With a2, a quorum has accepted it. The value is chosen, although no process knows that yet.'],
  ['deliver:Accepted-1.p1-a1', 'Each acceptor tells the learner. One vote proves nothing.'],
  ['deliver:Accepted-1.p1-a2', 'Two votes in the same ballot do. The learner can now act on the value.'],
];

export async function intro(parameters, signal) {
  const run = await ask('Play', 'none', STEPS.map(([move]) => move).join());
  const lines = run.lines.flatMap((line, i) =>
    [{ ...line, sentAt: 2 * line.sentAt }, { kind: 'remark', lane: -1, text: STEPS[i][1] }]);
  if (!parameters.has('step') && !matchMedia('(prefers-reduced-motion)').matches) parameters.set('playing', 1);
  return [
    heading('One ballot', 'Paxos lets processes agree on one value, although messages are lost and processes crash. '
      + 'Here nothing goes wrong. Watch first; the tasks follow.'),
    player({ lanes: run.lanes, lines, closing: `${run.chosen} is chosen, and no later ballot can change that` },
      parameters, signal, { firstStep: 2, onward: h('a', { href: '#rivals' }, 'Next: your first task') }),
  ];
}
