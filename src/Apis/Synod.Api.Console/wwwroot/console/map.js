// The members on an ellipse. A node knows its own links, and which peers hear the leader; only those are drawn.
import { svg } from './shared/dom.js';
import { cluster, lagOf, nameOf, roleOf } from './cluster.js';
import { milliseconds, number } from './format.js';

const INNER_NAME_CHARACTERS_MAX = 5;

function link(from, to, kind, label) {
  const [x, y] = [(from.x + to.x) / 2, (from.y + to.y) / 2];
  return svg('g', { class: kind }, svg('line', { x1: from.x, y1: from.y, x2: to.x, y2: to.y }), label && [
    svg('rect', { x: x - 38, y: y - 12, width: 76, height: 24, rx: 12 }), svg('text', { x, y: y + 4.5 }, label)]);
}

function node(member, index, report) {
  const [name, lag] = [nameOf(member), lagOf(member, report)];
  const fits = name.length <= INNER_NAME_CHARACTERS_MAX;
  const y = member.y < 0 ? -64 : 56;
  return svg('g', { transform: `translate(${member.x} ${member.y})`, 'data-member': name, 'data-role': member.role },
    svg('circle', { class: 'halo', r: 38 }), svg('circle', { r: 30 }),
    svg('text', { class: 'name', y: 6 }, fits ? name : index + 1),
    svg('text', { class: 'role', y }, fits ? '' : `${name}: `, member.role, name === report.name && ' · this node'),
    lag != null && cluster.isOnline && svg('text', { y: y + 17 }, `lag ${number(lag)}`));
}

export function map(report) {
  const radius = Math.max(96, report.members.length * 26);
  const members = report.members.map((member, i, all) => {
    const angle = 2 * Math.PI * i / all.length;
    return { ...member, role: roleOf(member, report), x: 1.6 * radius * Math.sin(angle), y: -radius * Math.cos(angle) };
  });
  const self = members.find(member => member.name === report.name);
  const leader = members.find(member => member.role === 'leader');
  const peers = self && cluster.isOnline ? members.filter(member => member !== self) : [];
  const [half, top] = [1.6 * radius + 70, -radius - 82];
  return svg('svg', {
    class: 'map', role: 'img', viewBox: `${-half} ${top} ${2 * half} ${Math.max(...members.map(m => m.y)) + 80 - top}`,
    'aria-label': members.map(member => `${nameOf(member)}: ${member.role}`).join(', '),
  },
  leader && leader !== self && peers.filter(peer => peer.hearsLeader).map(peer => link(leader, peer, 'leads')),
  peers.map(peer => peer.isConnected
    ? link(self, peer, [self, peer].includes(leader) ? 'leads' : '', milliseconds(peer.roundTripSeconds))
    : link(self, peer, 'broken')),
  members.map((member, i) => node(member, i, report)));
}
