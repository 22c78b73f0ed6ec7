// The object databases. The name of an object is GROUP/NUMBER, and its references lead to the others.
import { h } from '../shared/dom.js';
import { read } from '../api.js';
import { cluster } from '../cluster.js';
import { browser, detailPane, facts } from '../detail.js';
import { date, decode, encode, number, size } from '../format.js';
import { explain } from '../values/record.js';
import { viewer } from '../values/viewer.js';
import { card, code, heading, linkTo, listing, pagedList, pagesOf } from '../widgets.js';

const ROOT = '0';

const nameOf = (group, oid) => `${group}/0x${oid}`;

async function detailOf(key) {
  const [group, oid = ''] = decode(key).split('/0x');
  const object = await read('objects', { group, oid });
  const { type, json, references = [] } = explain(object.start) ?? {};
  // A link adds a step to the history of the browser, so Back returns to the referring object.
  const row = (target, place) => [
    h('a', { href: linkTo({ key: nameOf(group, target.oid) }) }, code(`0x${target.oid}`)),
    target.type ? code(target.type) : '–', number(place),
  ];
  return [
    facts({ Class: type && code(type), Written: date(object.time), Transaction: code(object.transaction) }),
    viewer(object.start, { name: decode(key), bytes: object.bytes, json }),
    references.length > 0 && [
      h('h3', {}, 'References'),
      pagesOf(references.length, places =>
        listing('References', ['Object', 'Class', 'Place'], places.map(place => row(references[place], place)))),
    ],
  ];
}

export function objects(signal) {
  const pane = detailPane('object', signal, detailOf);
  const hasDatabase = () => cluster.report.stores.some(store => store.page === 'objects');
  const row = each => [
    each.objects ? pane.link(encode(nameOf(each.group, ROOT)), each.group) : code(each.group),
    number(each.objects), each.failure ?? size(each.bytes), code(each.lastTransaction),
  ];
  const list = pagedList(async () => ({
    content: listing('Objects', ['Database', 'Objects', 'Size', 'Last transaction'],
      (hasDatabase() ? (await read('objects')).databases : []).map(row),
      'This node has no object database. See --listen-zeo-urls, or synod dev --zodb.'),
  }));
  return {
    content: [
      heading('Objects', 'The databases of ZODB and C# applications. Select one to read its root object.'),
      browser(card(null, list.element), pane),
    ],
    update: report => list.follow(report.groups.slice(1).map(group => group.applied).join()),
  };
}
