// The objects of S3 clients.
import { button, h } from '../shared/dom.js';
import { read } from '../api.js';
import { browser, detailPane, facts } from '../detail.js';
import { date, decode, encode, number, shown, size } from '../format.js';
import { viewer } from '../values/viewer.js';
import { card, code, empty, heading, listing, noMatch, pagedList, prefixForm } from '../widgets.js';

async function detailOf(key) {
  const object = await read('buckets', { key: decode(key) });
  return [
    facts({ Type: object.contentType, Modified: date(object.time), ETag: code(object.eTag) }),
    viewer(object.start, { name: decode(key).split('/').at(-1), bytes: object.bytes }),
    object.bytes > atob(object.start).length && h('p', { class: 'muted' }, 'An S3 client downloads the whole object.'),
  ];
}

export function buckets(signal) {
  const pane = detailPane('object', signal, detailOf);
  const up = button('Up', () => form.show(form.submitted.replace(/[^/]*\/?$/, '')));
  const form = prefixForm(() => list.restart(), up);
  const bucketRow = ({ name, time }) => [button(code(name), () => form.show(`${name}/`), { class: 'link' }), date(time)];
  const keyRow = bucket => ({ name, time, bytes, versions }) => [
    bytes == null ? code(shown(encode(name))) : pane.link(encode(`${bucket}/${name}`), shown(encode(name))),
    bytes == null ? 'no current version' : size(bytes), date(time), number(versions),
  ];
  const list = pagedList(async (from = '') => {
    const prefix = form.submitted;
    up.disabled = !prefix;
    const { rows, next } = await read('buckets', { prefix, from }).catch(error => {
      if (error.status !== 404) throw error;
      return {};
    });
    if (!rows) return { content: empty('This node has no object store. See --listen-s3-urls, or synod dev --s3.') };
    const content = prefix.includes('/')
      ? listing('Keys', ['Key', 'Size', 'Modified', 'Versions'], rows.map(keyRow(prefix.split('/')[0])), noMatch('object', prefix))
      : listing('Buckets', ['Bucket', 'Created'], rows.map(bucketRow), noMatch('bucket', prefix));
    return { next, content };
  });
  return {
    content: [
      heading('Buckets', 'The objects of S3 clients. Select a bucket, or enter BUCKET/PREFIX.'),
      browser(card(null, form, list.element), pane),
    ],
    update: report => list.follow(report.cluster),
  };
}
