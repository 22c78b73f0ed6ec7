import { badge, h } from './shared/dom.js';
import { number, size } from './format.js';
import { card, table } from './widgets.js';

const TONES = { complete: 'good', silent: 'bad', lacking: 'bad', full: 'bad' };

const space = ({ member, usedBytes, freeBytes }) => usedBytes == null ? '–' : [
  h('meter', { value: usedBytes, max: usedBytes + freeBytes || 1, 'aria-label': `Used space of ${member}` }),
  size(usedBytes),
];

const state = share => [
  share.toFetch > 0
    && h('meter', { value: share.fetched, max: share.toFetch, 'aria-label': `Copied to ${share.member}` }),
  badge(share.text, TONES[share.state] ?? 'warm'),
];

/** The card with each member's share of the S3 content. */
export const shares = ({ copies, failuresTolerated: failures, problem, shares: all }) => card('S3 content',
  problem && h('p', { class: 'notice bad' }, `${problem}.`),
  failures != null && [
    h('p', {}, `It lies on ${copies === '3' ? 'up to three members' : 'all voters'}, `
      + `and can lose ${failures} ${failures === 1 ? 'disk' : 'disks'} now.`),
    table('Shares', ['Member', 'Zone', 'Share', 'Used', 'Free', 'State'], all.map(share => [
      share.member, share.zone || '–', `${number(100 * share.share)} %`, space(share),
      share.freeBytes == null ? '–' : size(share.freeBytes), state(share),
    ])),
  ]);
