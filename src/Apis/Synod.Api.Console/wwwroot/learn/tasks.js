// The texts of the tasks. An answer is [text, response, isRight].
// Their moves and verdicts come from the class Puzzle if the task has a world, and otherwise from SandboxTask.

export const tasks = {
  rivals: {
    title: 'Two rivals',
    text: 'You are the network. A value is chosen when two of the three acceptors accept it in the same ballot. '
      + 'p1 needs one more for red. Make blue win: let p2 begin a ballot, and deliver its messages in a good order.',
    goal: 'Get blue chosen.',
    deadEnd: 'Blue can no longer win: every quorum has an acceptor that reports red, and p2 must adopt it.',
    bug: 'none',
    question: 'Blue is chosen. Why can a late Accept of p1 not make red chosen too?',
    answers: [
      ['p2 has told p1 about its higher ballot, and p1 has stopped.', 'Proposers never talk to each other. Look at the state of a2.'],
      ['a2 and a3 have promised to refuse it.', 'Every quorum contains one of them, so 1.p1 cannot win.', true],
      ['Late messages expire.', 'Paxos has no clock. A message can arrive at any time.'],
    ],
    next: ['#forgotten', 'Next task: a forgotten promise'],
  },
  forgotten: {
    title: 'A forgotten promise',
    text: 'These acceptors have a bug: they keep promises only in memory. a2 has promised 1.p2, and the old Accept for '
      + 'red is still on its way. Break Paxos with a crash: make both red and blue chosen.',
    goal: 'Get both red and blue chosen.',
    deadEnd: 'Only one value can still win: every quorum reports it, and no late Accept changes that.',
    bug: 'forgets-promise',
    question: 'Two values are chosen. Why must a promise be on disk before it is sent?',
    answers: [
      ['So that the acceptor restarts faster.', 'Speed did not matter here. What did the acceptor do after its restart?'],
      ['So that the acceptor can send a lost Promise again.', 'The Promise did arrive. A lost one would only cost time.'],
      ['The proposer relies on it after a crash.',
        'A proposer picks its value because a quorum has promised to refuse lower ballots. Only the disk keeps that true after a crash.', true],
    ],
    next: ['#dead-leader', 'Next task: a dead leader'],
  },
  'dead-leader': {
    title: 'A dead leader',
    text: 'The leader p1 got red chosen and died, and the messages to the learner were lost. p2 knows nothing of this '
      + 'and wants blue. Let p2 take over until the learner learns a value. Can you make it blue?',
    goal: 'Let the learner learn from a ballot of p2.',
    deadEnd: 'The learner has learned from p1, so p2 has not taken over. Leave p1 down.',
    bug: 'none',
    question: 'The learner has learned red. Why did p2 not propose blue?',
    answers: [
      ['Each quorum includes an acceptor that has red on disk.',
        'Promises on disk stop old leaders, and accepted values on disk bind new ones.', true],
      ['p2 asked a2 and a3. With a1 and a3, it could have proposed blue.', 'Step back and try any other two.'],
      ['The first proposer always wins.', 'In the first task p2 won. What did its promises report this time?'],
    ],
    next: ['#race', 'Next task: a race for a register'],
  },
  race: {
    world: 'race',
    title: 'A race for a register',
    text: 'CASPaxos changes a value again and again: phase 1 reads it, and phase 2 writes the changed one. p1 appends '
      + 'the letter a, and p2 appends b. Both have read the empty register. Get both letters chosen.',
    goal: 'Get ab or ba chosen.',
    deadEnd: 'Each proposer has three ballots here, and those that are left cannot write both letters.',
    bug: 'none',
    roles: ['proposer', 'proposer', 'acceptor', 'acceptor', 'acceptor'],
    question: 'Both had read the empty register. Why did neither write erase the other?',
    answers: [
      ['The acceptors merge the values that they get.', 'An acceptor never looks into a value. Who computed it?'],
      ['The later ballot fenced the earlier one, which had to read again.',
        'A write counts only if no higher ballot has read from its quorum in between.', true],
      ['p1 and p2 took turns through a lock.', 'There is no lock, and no leader. Look at the promise of a2.'],
    ],
    next: ['#tombstone', 'Next task: a lost tombstone'],
  },
  tombstone: {
    world: 'tombstone',
    title: 'A lost tombstone',
    text: 'The register had the value a, and p2 has deleted it by writing a tombstone. a3 has missed that. This collector '
      + 'has a bug: it removes the tombstone anyway. Let p2 append c, so that the deleted a returns.',
    goal: 'Get ac chosen.',
    deadEnd: 'The old value cannot return. p2 has one ballot, and needs a quorum with that value and no tombstone.',
    bug: 'hasty-collector',
    roles: ['proposer', 'proposer', 'acceptor', 'acceptor', 'acceptor', 'collector'],
    words: [['aB', 'tombstone'], ['collector', 'gc']],
    question: 'The deleted value is back. What should the collector have waited for?',
    answers: [
      ['Until a3 has the tombstone too.', 'Then no acceptor holds an older value that could win.', true],
      ['Until a quorum of the acceptors has the tombstone.', 'a1 and a2 had it. Which value did a1 and a3 report later?'],
      ['For a fixed time, such as ten seconds.', 'a3 can be away for longer than any time that you choose.'],
    ],
    next: ['#members', 'Next task: a change of members'],
  },
  members: {
    world: 'members',
    title: 'A change of members',
    text: 'Three nodes keep a log with Multi-Paxos: each slot is one run of Paxos. The leader n1 proposes in slot 2 that '
      + 'only n2 shall vote from then on. n2 has a bug: it campaigns as if it were a quorum already. Get two different '
      + 'entries chosen in slot 2. A ballot is round.node.disk.',
    goal: 'Get two entries chosen in slot 2.',
    deadEnd: 'Only one entry can still win. Each needs two votes, and n2 must campaign before it hears of the change.',
    bug: 'forgets-old-quorum',
    roles: ['node', 'node', 'node'],
    words: [[' (old members)', ''], [' (new members)', ''], ['slots 2 to 2', 'slot 2']],
    question: 'Slot 2 has two chosen entries. Whose promises did n2 need?',
    answers: [
      ['Those of all three nodes, old and new.', 'Then one dead node would stop every change. Who votes in slot 2?'],
      ['Only its own, but written to its disk first.', 'Its own promise was on its disk. What did n2 never ask?'],
      ['Those of a quorum of the old members, such as n2 and n3.', 'The old members decide every slot up to the change itself.', true],
    ],
    next: ['#split', 'Next task: split this transaction'],
  },
  split: {
    world: 'split',
    title: 'Split this transaction',
    text: 'The transaction t1 locks the CASPaxos registers a and b, and then commits at the first one. A node r can see a lock as soon as it is '
      + 'sent, and end the transaction: its Release at the first register aborts t1, or reports the commit. This r has a '
      + 'bug: it uses one answer also for locks that it finds later. Let only the first register get its new value.',
    goal: 'Change only the first register.',
    deadEnd: 't1 can no longer be split. r needs a late answer from before the first lock, and must use it for the second.',
    bug: 'reuses-answer',
    roles: ['transaction', 'recovery', 'register', 'register'],
    question: 'The transaction is split. Why was the first answer no proof of an abort?',
    answers: [
      ['A single register cannot know the outcome of a transaction.', 'The first one can: the commit is one step there.'],
      ['It was given before t1 had locked anything.',
        'It removed no lock, so t1 could still commit. An answer covers only what was found before its question.', true],
      ['It was late, and late answers must be ignored.', 'Any answer can be late. When was this one given?'],
    ],
    next: ['#search', 'Next: let the computer find such bugs'],
  },
};
