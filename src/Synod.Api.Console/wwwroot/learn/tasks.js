// Each task has a goal, one solution that gives the hints, and a question. An answer is [text, response, isRight].

const phase1 = (proposer, ...acceptors) => [`begin:${proposer}`,
  ...['Prepare', 'Promise'].flatMap(kind => acceptors.map(acceptor => `deliver:${kind}-1.${proposer}-${acceptor}`))];
const phase2 = (proposer, ...acceptors) => acceptors.map(acceptor => `deliver:Accept-1.${proposer}-${acceptor}`);
const redIsProposed = [...phase1('p1', 'a1', 'a2'), 'drop:Prepare-1.p1-a3', 'drop:Accept-1.p1-a3', ...phase2('p1', 'a1')];

export const tasks = {
  rivals: {
    title: 'Two rivals',
    text: 'You are the network. A value is chosen when two of the three acceptors accept it in the same ballot. '
      + 'p1 needs one more for red. Make blue win: let p2 begin a ballot, and deliver its messages in a good order.',
    bug: 'none',
    start: redIsProposed,
    solution: [...phase1('p2', 'a2', 'a3'), ...phase2('p1', 'a2'), ...phase2('p2', 'a2', 'a3')],
    isSolved: run => run.chosen[0] === 'blue',
    notice: run => run.chosen[0] === 'red' && 'Now red is chosen, and that is final. Step back and try another order.',
    question: 'Blue is chosen. Why can a late Accept of p1 not make red chosen too?',
    answers: [
      ['p2 has told p1 to stop.', 'Proposers never talk to each other. Look at the state of a2.'],
      ['a2 and a3 have promised to refuse lower ballots.', 'Every quorum contains one of them, so 1.p1 cannot win.', true],
      ['Late messages expire.', 'Paxos has no clock. A message can arrive at any time.'],
    ],
    next: ['#forgotten', 'Next task: a forgotten promise'],
  },
  forgotten: {
    title: 'A forgotten promise',
    text: 'These acceptors have a bug: they keep promises only in memory. a2 has promised 1.p2, and the old Accept for '
      + 'red is still on its way. Break Paxos with one crash: make both red and blue chosen.',
    bug: 'forgets-promise',
    start: [...redIsProposed, ...phase1('p2', 'a2', 'a3'), 'drop:Prepare-1.p2-a1'],
    solution: ['crash:a2', 'restart:a2', ...phase2('p1', 'a2'), ...phase2('p2', 'a2', 'a3')],
    isSolved: run => run.chosen.length === 2,
    notice: run => run.chosen[0] === 'blue'
      && 'Now blue is chosen. Can a2 still forget its promise and accept red? If not, step back.',
    question: 'Two values are chosen. Why must a promise be on disk before it is sent?',
    answers: [
      ['So that the acceptor restarts faster.', 'Speed did not matter here. What did a2 do after its restart?'],
      ['So that the Promise message cannot be lost.', 'The Promise did arrive. A lost one would only cost time.'],
      ['The proposer relies on it, also after the acceptor has crashed.',
        'p2 proposed blue because a2 had promised to refuse red. Only the disk keeps that true after a crash.', true],
    ],
    next: ['#dead-leader', 'Next task: a dead leader'],
  },
  'dead-leader': {
    title: 'A dead leader',
    text: 'The leader p1 got red chosen and died, and the messages to the learner were lost. p2 knows nothing of this '
      + 'and wants blue. Let p2 take over until the learner learns a value. Can you make it blue?',
    bug: 'none',
    start: [...redIsProposed, ...phase2('p1', 'a2'), 'drop:Accepted-1.p1-a1', 'drop:Accepted-1.p1-a2', 'crash:p1'],
    solution: [...phase1('p2', 'a2', 'a3'), ...phase2('p2', 'a2', 'a3'), 'deliver:Accepted-1.p2-a2', 'deliver:Accepted-1.p2-a3'],
    isSolved: run => run.lines.some(line => line.text.endsWith(': learned')),
    question: 'The learner has learned red. Why did p2 not propose blue?',
    answers: [
      ['Any two acceptors include one that has red on disk and reports it.',
        'Promises on disk stop old leaders, and accepted values on disk bind new ones.', true],
      ['p2 happened to ask the wrong acceptors.', 'Step back and try any other two.'],
      ['The first proposer always wins.', 'In the first task p2 won. What did its promises report this time?'],
    ],
    next: ['#search', 'Next: let the computer find such bugs'],
  },
};
