// The data outside the key-value store.
import { badge, button, fill, h } from '../shared/dom.js';
import { read } from '../api.js';
import { cluster } from '../cluster.js';
import { encode, number, shown, size } from '../format.js';
import { action, card, code, empty, heading, pagedList, prefixForm, table } from '../widgets.js';
import { COLLECTIONS, collection } from './collection.js';

// The first byte of a payload; see ValueKind in Synod.Api.Redis.
const TYPES = { 1: 'string', 2: 'hash', 3: 'list', 4: 'set', 5: 'sorted set', 6: 'lock' };

function registerRow({ key, start, bytes, version, secondsToLive }, open) {
  const payload = atob(start);
  const type = TYPES[payload.charCodeAt(0)] ?? 'other';
  return [
    code(shown(key)), badge(type),
    type === 'string' ? code(shown(btoa(payload.slice(1))) + (bytes > payload.length ? '…' : ''))
      : type in COLLECTIONS ? button('Open', action(() => open(key)), { class: 'link', 'aria-label': `Open ${shown(key)}` })
        : '–',
    size(bytes), number(version), secondsToLive == null ? 'never' : `in ${number(secondsToLive)} s`,
  ];
}

export function registers() {
  const detail = h('section', { class: 'card stack', tabindex: -1, 'aria-label': 'Selected register', hidden: true });
  let latest = 0;

  async function open(key) {
    const own = ++latest;
    const [register] = (await read('registers', { key })).registers;
    if (own !== latest) return;
    const payload = atob(register?.start ?? '');
    const type = TYPES[payload.charCodeAt(0)];
    fill(detail, h('h2', {}, shown(key)),
      type in COLLECTIONS ? collection(type, payload) : empty('This key is no longer a collection.'));
    detail.hidden = false;
    detail.focus();
  }

  const form = prefixForm(() => list.restart());
  const list = pagedList(async (from = '') => {
    if (!cluster.report.hasRegisters) return { content: empty('This node has no registers. See --listen-redis-urls.') };
    const page = await read('registers', { prefix: encode(form.submitted), from });
    const columns = ['Key', 'Type', 'Value', 'Size', 'Version', 'Expires'];
    const rows = page.registers.map(each => registerRow(each, open));
    return { next: page.next, content: table('Registers', columns, rows, 'No registers here yet.') };
  });
  return {
    content: [
      heading('Registers', 'The keys of Redis clients, which need no log and no leader. Press Show to read them again.'),
      card(null, form, list.element), detail,
    ],
    update: report => list.follow(report.hasRegisters),
  };
}

export function buckets() {
  const form = prefixForm(() => list.restart());
  const open = name => form.show(`${name}/`);
  const date = time => time ? new Date(time).toLocaleString('en-GB') : '–';
  const bucketRow = ({ name, time }) => [button(code(name), () => open(name), { class: 'link' }), date(time)];
  const keyRow = ({ name, time, bytes, versions }) =>
    [code(shown(encode(name))), bytes == null ? 'no current version' : size(bytes), date(time), number(versions)];
  const list = pagedList(async (from = '') => {
    const prefix = form.submitted;
    const { rows, next } = await read('buckets', { prefix, from }).catch(error => {
      if (error.status !== 404) throw error;
      return {};
    });
    const content = !rows ? empty('This node has no object store. See --listen-s3-urls, or synod dev --s3.')
      : prefix.includes('/') ? table('Keys', ['Key', 'Size', 'Modified', 'Versions'], rows.map(keyRow), 'No objects here.')
        : table('Buckets', ['Bucket', 'Created'], rows.map(bucketRow), 'No buckets here yet.');
    return { next, content };
  });
  return {
    content: [
      heading('Buckets', 'The objects of S3 clients. Select a bucket, or enter BUCKET/PREFIX.'), card(null, form, list.element),
    ],
    update: report => list.follow(report.cluster),
  };
}

export function tree() {
  const form = prefixForm(() => list.restart());
  const groupIn = report => report.groups.find(group => group.name === 'zookeeper');
  const link = (text, prefix) => button(text, () => form.show(prefix), { class: 'link' });
  const row = ({ path, kind, start, bytes, version, children }) => [
    children ? link(code(shown(encode(path))), `${path}/`) : code(shown(encode(path))), badge(kind),
    start == null ? 'protected by its ACL' : code(shown(start) + (bytes > atob(start).length ? '…' : '')),
    size(bytes), number(version), number(children),
  ];
  const list = pagedList(async (from = '') => {
    if (!groupIn(cluster.report)) {
      return { content: empty('This node has no tree. See --listen-zookeeper-urls, or synod dev --zookeeper.') };
    }
    const prefix = form.submitted;
    const { nodes, next } = await read('tree', { prefix, from });
    const above = prefix.replace(/[^/]+\/?$/, '');
    const columns = ['Node', 'Kind', 'Data', 'Size', 'Version', 'Children'];
    const up = above !== prefix && h('p', {}, link(`Up to ${above || '/'}`, above));
    return { next, content: [up, table('Nodes', columns, nodes.map(row), 'No readable nodes here.')] };
  });
  return {
    content: [
      heading('Tree', 'The nodes of ZooKeeper clients. Select a node to see its children.'), card(null, form, list.element),
    ],
    update: report => list.follow(groupIn(report)?.applied ?? 'none'),
  };
}

export function objects() {
  const hasDatabase = () => cluster.report.stores.some(store => store.page === 'objects');
  const list = pagedList(async () => ({
    content: table('Objects', ['Database', 'Objects', 'Size', 'Last transaction'],
      (hasDatabase() ? (await read('objects')).databases : []).map(each => [
        h('b', {}, each.group), number(each.objects), each.failure ?? size(each.bytes), code(each.lastTransaction),
      ]), 'This node has no object database. See --listen-zeo-urls, or synod dev --zodb.'),
  }));
  return {
    content: [heading('Objects', 'The databases of ZODB and C# applications.'), card(null, list.element)],
    update: report => list.follow(report.groups.slice(1).map(group => group.applied).join()),
  };
}
