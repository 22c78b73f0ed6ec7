import { fill, h, say } from '../shared/dom.js';
import { chart } from '../chart.js';
import { cluster } from '../cluster.js';
import { clock, number, size } from '../format.js';
import { map } from '../map.js';
import { outlook } from '../outlook.js';
import { shares } from '../shares.js';
import { card, heading, refresh } from '../widgets.js';

const sum = numbers => numbers.reduce((total, each) => total + each, 0);

export function overview(signal) {
  const [tiles, picture, events] = [h('div', { class: 'tiles' }), h('div'), h('ul', { class: 'feed' })];
  const [viewpoint, weaknesses, content] = [h('span'), h('div', { class: 'stack' }), h('div', { hidden: true })];
  const answers = h('div', { class: 'outlook' });
  const charts = [
    { title: 'Writes', field: 'writes', unit: '/ s', digits: 0 },
    { title: 'Disk sync', field: 'sync', unit: 'ms', tone: 'good' },
    { title: 'Slowest round trip', field: 'roundTrip', unit: 'ms', tone: 'warm' },
  ].map(options => chart(options, signal));
  return {
    content: [
      heading('Overview', viewpoint), weaknesses, answers, tiles,
      h('div', { class: 'split' }, card('Cluster map', picture), card('Events since this page was opened', events)),
      content,
      h('div', { class: 'charts' }, charts.map(each => each.element)),
    ],
    update(report) {
      const { store, stores = [store], groups: [log] } = report;
      const rows = stores.filter(each => each.rows != null).map(each => each.rows);
      say(viewpoint, `Cluster ${report.cluster}, as ${report.name} ${cluster.isOnline ? 'sees it' : `saw it at ${clock(report.time)}`}.`);
      refresh(weaknesses, (report.weaknesses ?? []).map(({ text }) => h('p', { class: 'notice bad' }, text)));
      refresh(answers, outlook(report));
      refresh(tiles, Object.entries({
        Leader: cluster.isOnline ? log.leader ?? 'none' : 'unknown',
        Keys: number(store.keys), ...rows.length && { Rows: number(sum(rows)) }, Leases: number(store.leases),
        Data: size(sum(stores.map(each => each.bytes))),
      }).map(([name, value]) => h('div', { class: 'card' }, h('span', { class: 'muted' }, name), h('b', {}, value))));
      fill(picture, map(report));
      content.hidden = !report.content;
      refresh(content, report.content && shares(report.content));
      refresh(events, cluster.events.map(({ time, tone, text }) =>
        h('li', {}, h('span', { class: 'muted' }, clock(time)), h('span', { class: `dot ${tone}` }), text)));
      charts.forEach(each => each.show(cluster.points));
    },
  };
}
