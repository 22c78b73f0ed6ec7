// Who takes the room, and who makes the load.
import { button, fill, h, route } from '../shared/dom.js';
import { get } from '../api.js';
import { bars } from '../bars.js';
import { counted, number, size } from '../format.js';
import { mayOpen, user } from '../user.js';
import { card, code, empty, heading, linkTo, pagedList, whileLocked } from '../widgets.js';

const FIRST_LEVEL_PARTS = 8;
const DEEPER_PARTS = 50;
const PERIODS = { 60: '1 min', 300: '5 min', 900: '15 min' };

/** By store: its title, what it counts, and the page that shows its data. */
const STORES = {
  keys: { title: 'Keys', noun: 'key', page: 'keys' },
  redis: { title: 'Redis keys', noun: 'key', page: 'registers' },
  buckets: { title: 'Buckets', noun: 'object', page: 'buckets' },
  zookeeper: { title: 'ZooKeeper tree', noun: 'node', page: 'tree' },
  rows: { title: 'Tables', noun: 'row', page: 'tables' },
  zodb: { title: 'Object databases', noun: 'object', page: 'objects' },
};

const describe = store => STORES[store] ?? { title: store.replace('redis/', 'Redis database '), noun: 'key' };
const notices = ({ missing }) => missing.map(sentence => h('p', { class: 'notice bad' }, sentence));

const ask = (page, query) => get(`usage/${page}`, query).catch(error => {
  throw error.status === 404 && !error.isExplained ? new Error('This member is too old to count its usage.') : error;
});

/** Links to each level above a prefix. A level ends with a slash or a colon. */
function trail(store, prefix) {
  const levels = [...prefix.matchAll(/[^/:]*[/:]|[^/:]+$/g)]
    .map(({ 0: level, index }) => [code(level), { store, prefix: prefix.slice(0, index + level.length) }]);
  const steps = [['All stores', {}], [describe(store).title, { store }], ...levels];
  return h('p', { class: 'trail' }, steps.map(([text, parameters], index) =>
    index < steps.length - 1 ? h('a', { href: linkTo(parameters) }, text) : h('b', {}, text)));
}

/** The address of a prefix or of one entry on the page of its store; null if that page cannot show it. */
function addressOf(page, prefix, key) {
  // The pages take names as text, and usage has escaped the other bytes.
  if (!page || !mayOpen(page) || (key ?? prefix).includes('\\x')) return null;
  if (page === 'tables') return linkTo(key ? { state: prefix.slice(0, -1), table: key.slice(prefix.length) } : {}, page);
  return linkTo(page === 'objects' ? {} : { prefix, key }, page);
}

function storeCard({ store, prefix, bytes, historyBytes, count, parts, rest }, isAlone) {
  const { title, noun, page } = describe(store);
  const address = isAlone && addressOf(page, prefix);
  const bar = (part, label, href) =>
    ({ label, href, value: part.bytes, lighter: part.historyBytes, figures: [size(part.bytes), counted(part.count, noun)] });
  const all = parts.map(part =>
    bar(part, code(part.name), part.opens ? linkTo({ store, prefix: part.name }) : addressOf(page, prefix, part.name)));
  if (rest.parts > 0) all.push({ ...bar(rest, `${number(rest.parts)} more`, !isAlone && linkTo({ store })), isRest: true });
  return card(null,
    h('div', { class: 'row' }, h('h3', { class: 'grow' }, title),
      historyBytes > 0 && h('span', { class: 'muted legend' }, `${size(historyBytes)} of history`),
      h('b', {}, `${size(bytes)} in ${counted(count, noun)}`)),
    all.length > 0 ? bars(title, all) : empty('Nothing is stored here.'),
    address && h('p', {}, h('a', { href: address }, 'Read this data')));
}

function space() {
  const { parameters } = route();
  const store = parameters.get('store');
  const prefix = parameters.get('prefix') ?? '';
  const list = pagedList(async () => {
    const answer = await ask('space', store ? { store, prefix, top: DEEPER_PARTS } : { top: FIRST_LEVEL_PARTS });
    const cards = answer.stores.map(each => storeCard(each, !!store));
    return { content: [notices(answer), cards.length > 0 ? cards : card(null, empty('Nothing is stored yet.'))] };
  });
  // Counting visits all keys, so it runs only on request.
  list.reload();
  const title = h('div', { class: 'row' }, h('h2', { class: 'grow' }, 'Space'), h('span', { class: 'muted while-locked' }, 'Counting …'),
    button('Count again', () => whileLocked(title, list.reload), { class: 'small' }));
  return h('section', { class: 'stack' }, title, store && trail(store, prefix), list.element);
}

function load() {
  let seconds = Object.keys(PERIODS)[0];
  const periods = h('div', { class: 'tabs', role: 'group', 'aria-label': 'Period' });
  const bar = ({ user: name, protocol, requests, receivedBytes, sentBytes }) => ({
    label: [name ? code(name) : h('i', {}, name == null ? 'other users' : 'no login'), ' ', h('span', { class: 'muted' }, protocol)],
    value: requests,
    figures: [number(requests), `${size(receivedBytes)} in, ${size(sentBytes)} out`],
  });
  const list = pagedList(async () => {
    const answer = await ask('load', { seconds });
    const chart = answer.rows.length > 0 ? bars('Requests', answer.rows.map(bar)) : empty('No requests in this time.');
    return { content: [notices(answer), card(null, chart, h('p', { class: 'muted' }, `Counted on ${answer.members.join(', ')}.`))] };
  });

  function showPeriods() {
    fill(periods, Object.entries(PERIODS).map(([each, text]) => button(text, () => {
      seconds = each;
      showPeriods();
      list.reload();
    }, { class: 'small', 'aria-pressed': String(each === seconds) })));
  }

  showPeriods();
  const title = h('div', { class: 'row' }, h('h2', { class: 'grow' }, 'Recent requests'), periods);
  return { list, element: h('section', { class: 'stack' }, title, list.element) };
}

export function usage() {
  const requests = load();
  return {
    content: [
      heading('Usage', `Who takes the room, and who makes the load.${user.isRoot ? '' : ' You see only your own part.'}`),
      h('div', { class: 'split' }, space(), requests.element),
    ],
    update: report => requests.list.follow(report.time),
  };
}
