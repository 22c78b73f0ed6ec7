// Pages that show a part of the report.
import { badge, button, h } from '../shared/dom.js';
import { call } from '../api.js';
import { ballotOf, cluster, lagOf, nameOf, roleOf } from '../cluster.js';
import { clock, milliseconds, number } from '../format.js';
import { action, card, code, heading, refresh, table } from '../widgets.js';

const TONES = { unreachable: 'bad', 'no leader': 'bad', follower: 'good' };
const EFFECTS = { NOSPACE: 'Writes that take space are refused.', CORRUPT: 'All changes of keys and leases are refused.' };

const tablePage = (title, text, columns, rowsOf, ifEmpty) => () => {
  const box = card();
  return {
    content: [heading(title, text), box],
    update(report) {
      const next = table(title, columns, rowsOf(report), cluster.isOnline ? ifEmpty : `Unknown since ${clock(report.time)}.`);
      if (!next.isEqualNode(box.firstChild)) refresh(box, next);
    },
  };
};

const addresses = ({ clientUrls, peerUrls }) => h('div', { class: 'addresses' },
  Object.entries({ clients: clientUrls, peers: peerUrls }).filter(([, urls]) => urls.length)
    .flatMap(([name, urls]) => [h('span', { class: 'muted' }, name), h('div', {}, urls.map(code))]));

export const members = tablePage(
  'Members', 'The lag is in slots of the log, as of the last heartbeat.',
  ['Member', 'Role', 'Version', 'Feature level', 'Lag', 'Round trip', 'Addresses'],
  report => report.members.map(member => [
    [h('b', {}, member.name), code(member.id)],
    [badge(roleOf(member, report), TONES[roleOf(member, report)]), member.isDiskFull && badge('disk full', 'bad')],
    member.version || 'unknown', member.featureLevel, number(lagOf(member, report)),
    milliseconds(member.roundTripSeconds), addresses(member),
  ]), 'The cluster has not formed yet.');

function stateOf(group) {
  if (!cluster.isOnline) return badge('unknown');
  if (group.fault) return [badge('stopped', 'bad'), ' ', group.fault];
  return group.isServing && group.leader ? badge('serving', 'good') : badge('waiting');
}

export const groups = tablePage(
  'Groups', 'A group is one log with one state machine. Each group has a leader of its own.',
  ['Group', 'State', 'Leader', 'Ballot', 'Chosen slot', 'Applied slot'],
  report => report.groups.map(group => [
    h('b', {}, group.name),
    stateOf(group), cluster.isOnline ? group.leader ?? 'none' : 'unknown', ballotOf(group), number(group.chosen), number(group.applied),
  ]));

const disarm = ({ kind, member }) => confirm(`Disarm ${kind}? Remove its cause first.`)
  && call('maintenance/alarm', { action: 'DEACTIVATE', alarm: kind, memberID: `${BigInt(`0x${member}`)}` });

export const alarms = tablePage(
  'Alarms', 'An alarm restricts writes in the whole cluster until it is disarmed.', ['Alarm', 'Member', 'Effect', 'Action'],
  report => report.alarms.map(alarm => [
    badge(alarm.kind, 'bad'), nameOf(report.members.find(m => m.id === alarm.member) ?? { id: alarm.member }),
    EFFECTS[alarm.kind], button('Disarm', action(() => disarm(alarm)), { class: 'small' }),
  ]), 'No alarm is raised.');

export const check = tablePage(
  'Check', 'What would hurt later, from the reports of all members. The command synod check prints the same list.',
  ['Check', 'Member', 'Problem', 'Remedy'],
  report => (report.findings ?? []).map(finding => [
    code(finding.check), h('b', {}, finding.member || 'all'), finding.problem, finding.remedy,
  ]), 'Nothing was found.');
