// What this tab has seen of the cluster: the last report, the points of the charts, and events.

const POINTS_MAX = 120;
const EVENTS_MAX = 8;
const POINT_MS_MIN = 900;

export const cluster = { report: null, isOnline: false, points: [], events: [] };
let measured;

export const nameOf = member => member.name || member.id;
export const lagOf = (member, { members }) =>
  member.chosen == null ? null : Math.max(...members.map(each => each.chosen ?? 0)) - member.chosen;
export const ballotOf = group => group.leader ? `${group.round}.${group.leader}` : `${group.round}`;

// A member that is being filled, or that waits with a copied directory, runs without heartbeats.
const isStarting = (member, { weaknesses }) =>
  !member.isConnected && weaknesses?.some(
    each => each.member === member.name && each.cause !== 'down' && each.cause !== 'no_link');

export function roleOf(member, report) {
  if (!cluster.isOnline) return member.name === report.name ? 'unreachable' : 'unknown';
  if (!member.isConnected) return isStarting(member, report) ? 'starting' : 'unreachable';
  if (member.name === report.groups[0].leader) return 'leader';
  return member.isLearner ? 'learner' : member.hearsLeader ? 'follower' : 'no leader';
}

export function healthOf({ members, groups, alarms, haveRegistersStopped, problem, weaknesses }) {
  const up = members.filter(member => member.isConnected || isStarting(member, { weaknesses })).length;
  if (!groups[0].leader) return ['No leader', 'bad'];
  if (alarms.length) return [`Alarm: ${alarms[0].kind}`, 'bad'];
  if (groups.some(group => group.fault)) return ['A group has stopped', 'bad'];
  if (haveRegistersStopped) return ['The registers have stopped', 'bad'];
  if (members.some(member => member.isDiskFull)) return ['A disk is full', 'bad'];
  if (up < members.length) return [`${up} of ${members.length} reachable`, 'bad'];
  if (!groups.every(group => group.isServing && group.leader)) return ['A group is waiting', 'bad'];
  if (problem) return [`Not ready: ${problem}`, 'bad'];
  return weaknesses?.length ? ['Below full strength', 'bad'] : ['Healthy', 'good'];
}

const factsOf = ({ members, groups: [keys], alarms, weaknesses }) => new Map([
  ...members.map(m => m.isConnected ? [`${nameOf(m)} is up`, 'good']
    : isStarting(m, { weaknesses }) ? [`${nameOf(m)} is starting`, ''] : [`${nameOf(m)} is unreachable`, 'bad']),
  keys.leader ? [`${keys.leader} leads with ballot ${ballotOf(keys)}`, ''] : ['No leader is known', 'bad'],
  ...alarms.map(alarm => [`The alarm ${alarm.kind} is raised`, 'bad']),
]);

function pointOf(before, now) {
  const growth = name => Math.max(0, now.store[name] - before.store[name]);
  const trips = now.members.map(member => member.roundTripSeconds).filter(seconds => seconds != null);
  return {
    time: now.time / 1000,
    writes: growth('revision') * 1000 / (now.time - before.time),
    sync: growth('syncs') ? growth('syncSeconds') * 1000 / growth('syncs') : null,
    roundTrip: trips.length ? Math.max(...trips) * 1000 : null,
  };
}

export function take(report) {
  // A proxy can switch to another node or cluster, and a clock can be set back. The old points do not fit then.
  const last = cluster.report ?? report;
  if (last.cluster !== report.cluster) Object.assign(cluster, { report: null, events: [] });
  if (last.cluster !== report.cluster || last.name !== report.name || last.time > report.time) {
    [cluster.points, measured] = [[], report];
  }
  const known = cluster.report ? factsOf(cluster.report) : new Map();
  for (const [text, tone] of factsOf(report)) {
    if (!known.has(text)) cluster.events = [{ time: report.time, text, tone }, ...cluster.events].slice(0, EVENTS_MAX);
  }
  if (!cluster.isOnline) measured = report;
  if (report.time - measured.time >= POINT_MS_MIN) {
    cluster.points = [...cluster.points, pointOf(measured, report)].slice(-POINTS_MAX);
    measured = report;
  }
  Object.assign(cluster, { report, isOnline: true });
}
