// The first questions of an operator. The node decides which answers need attention.
import { h } from './shared/dom.js';
import { cluster } from './cluster.js';
import { clock, number, size } from './format.js';

const DAY_MS = 86_400_000;
const minuteOf = time => `${new Date(time).toISOString().slice(0, 16).replace('T', ' ')} UTC`;

const spares = ({ failuresTolerated: count }) => count
  ? [number(count), `${count === 1 ? 'member' : 'members'} can fail now`]
  : ['None', 'no member may fail now', true];

const room = ({ outlook: { room: left } }) => left
  ? [size(left.freeBytes), `of ${size(left.bytes)}: ${left.limit} on ${left.member}`, left.isLow]
  : ['–', 'not reported yet'];

function lastBackup({ backup, findings }) {
  const failed = findings.find(each => each.check === 'backup_failed');
  const isMissed = findings.some(each => ['no_backup', 'backup_old'].includes(each.check));
  const detail = backup.began ? minuteOf(backup.began) : 'no backup is known';
  return [backup.age ? `${backup.age} ago` : 'None', failed ? `fails on ${failed.member}` : detail, isMissed || !!failed];
}

function certificate({ time, outlook: { certificate: next } }) {
  if (!next) return ['None', 'no member has a certificate'];
  const days = Math.floor((Date.parse(next.end) - time) / DAY_MS);
  const left = days < 0 ? 'Has ended' : days < 2 ? 'Within 2 days' : `In ${number(days)} days`;
  return [left, `${next.name} on ${next.member}`, next.endsSoon];
}

const QUESTIONS = { 'Spare failures': spares, 'Free room': room, 'Last backup': lastBackup, 'Next certificate to end': certificate };

/** The last report of a silent node says nothing about the present. That node may be the member that has failed. */
const unknown = (report, [value]) => ['Unknown', `${value} at ${clock(report.time)}`];

// During an upgrade, a proxy can switch to a member whose report lacks these fields.
export const outlook = report => report.outlook && Object.entries(QUESTIONS).map(([name, answer]) => {
  const [value, detail, needsAttention] = cluster.isOnline ? answer(report) : unknown(report, answer(report));
  return h('div', { class: needsAttention ? 'card attention' : 'card' },
    h('span', { class: 'muted' }, name), h('b', {}, value),
    h('span', { class: 'muted' }, detail), needsAttention && h('a', { href: '#check' }, 'What to do'));
});
