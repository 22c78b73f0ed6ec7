// The nodes of ZooKeeper clients.
import { badge, button, h } from '../shared/dom.js';
import { read } from '../api.js';
import { cluster } from '../cluster.js';
import { browser, detailPane, facts } from '../detail.js';
import { counted, decode, encode, number, preview, shown, size } from '../format.js';
import { viewer } from '../values/viewer.js';
import { card, code, empty, heading, listing, noMatch, pagedList, prefixForm } from '../widgets.js';

const groupIn = report => report.groups.find(group => group.name === 'zookeeper');

async function detailOf(key) {
  const [node] = (await read('tree', { key: decode(key) })).nodes;
  if (!node) return h('p', { class: 'notice' }, `There is no readable node ${shown(key)}.`);
  return [
    facts({ Kind: node.kind, Version: number(node.version), Children: number(node.children) }),
    node.start == null ? h('p', { class: 'notice' }, 'The ACL of this node protects its data.')
      : viewer(node.start, { name: shown(key) }),
  ];
}

export function tree(signal) {
  const pane = detailPane('node', signal, detailOf);
  const up = button('Up', () => form.show(form.submitted.replace(/[^/]+\/?$/, '')));
  const form = prefixForm(() => list.restart(), up);
  const row = ({ path, kind, start, bytes, children }) => [
    pane.link(encode(path)),
    children ? button(counted(children, 'node'), () => form.show(`${path}/`), { class: 'link', 'aria-label': `${counted(children, 'node')} below ${path}` }) : '–',
    start == null ? 'protected by its ACL' : code(preview(start, bytes)), size(bytes), badge(kind),
  ];
  const list = pagedList(async (from = '') => {
    if (!groupIn(cluster.report)) {
      return { content: empty('This node has no tree. See --listen-zookeeper-urls, or synod dev --zookeeper.') };
    }
    const prefix = form.submitted;
    up.disabled = !prefix || prefix === '/';
    const { nodes, next } = await read('tree', { prefix, from });
    const columns = ['Node', 'Children', 'Data', 'Size', 'Kind'];
    return { next, content: listing('Nodes', columns, nodes.map(row), noMatch('readable node', prefix)) };
  });
  return {
    content: [heading('Tree', 'The nodes of ZooKeeper clients.'), browser(card(null, form, list.element), pane)],
    update: report => list.follow(groupIn(report)?.applied ?? 'none'),
  };
}
