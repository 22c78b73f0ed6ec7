// The jobs of AddScheduled; see ScheduleRecord in Synod.Client for the format.
import { badge, button, h } from '../shared/dom.js';
import { call } from '../api.js';
import { decode, keyAfter, number, rangeOf, shown } from '../format.js';
import { mayWrite, readRange } from '../user.js';
import { ROWS_MAX, action, card, code, empty, heading, pagedList, prefixForm, table } from '../widgets.js';

const PREFIX = 'synod/schedules/';

const utc = time => `${String(time).slice(0, 19).replace('T', ' ')} UTC`;

function recordOf({ value }) {
  try {
    const record = JSON.parse(decode(value));
    const isSound = record.expression && record.next && record.history.every(each => typeof each.outcome === 'string');
    return isSound ? record : null;
  } catch {
    return null; // The prefix also has the keys of locks, and a damaged record must not hide the others.
  }
}

async function runnerOf(key) {
  const range = { key: btoa(`${atob(key)}/runner/`), range_end: btoa(`${atob(key)}/runner0`) };
  return (await call('kv/range', { ...range, limit: 1, sort_target: 'CREATE', sort_order: 'ASCEND' })).kvs?.[0];
}

const requestKeyOf = key => btoa(`${atob(key)}/request`);

/** A request that already waits stays as it is, because its revision is the id of its run. */
const requestRun = key => call('kv/txn', {
  compare: [{ key: requestKeyOf(key), target: 'MOD', mod_revision: 0 }],
  success: [{ request_put: { key: requestKeyOf(key) } }],
});

function dueOf({ time, count, claim }) {
  if (claim?.request) return `${utc(time)}, request ${claim.request}`;
  return count > 1 ? `${utc(time)}, and ${number(count - 1)} before` : utc(time);
}

function stateOf(running, runner) {
  if (running.failedAt) return 'Waits to repeat';
  return Number(runner?.create_revision) === running.token ? 'Running' : 'Lock lost';
}

const rowOf = ({ time, outcome, count, claim, seconds }) => [
  dueOf({ time, count, claim }),
  badge(outcome.toLowerCase(), ['Succeeded', 'Running'].includes(outcome) ? 'good' : 'bad'),
  seconds == null ? '–' : `${number(seconds, 1)} s`,
  claim?.instance ?? '–',
  claim?.attempt ?? '–',
];

async function jobCard(kv, onChange) {
  const { expression, timeZone, next, running, history } = recordOf(kv);
  const runner = await runnerOf(kv.key);
  const request = (await call('kv/range', { key: requestKeyOf(kv.key) })).kvs?.[0];
  const open = running ? [{ time: running.time, claim: running, outcome: stateOf(running, runner) }] : [];
  const runNow = () => confirm(`Run ${shown(kv.key)} now, in addition to its schedule?`) && requestRun(kv.key).then(onChange);
  return card(shown(kv.key),
    h('p', {}, code(expression), ` in ${timeZone}. Next run: ${utc(next)}${runner ? `, on ${shown(runner.value)}` : ''}.`),
    !runner && h('p', { class: 'notice' }, 'No running instance has this job. If you have removed the job, delete its key.'),
    request && h('p', {}, `The request ${request.mod_revision} waits for its run.`),
    runner && !request && mayWrite(requestKeyOf(kv.key)) && h('div', {}, button('Run now', action(runNow))),
    table(`Runs of ${shown(kv.key)}`, ['Due', 'Outcome', 'Duration', 'Instance', 'Attempt'],
      [...open, ...history].map(rowOf), 'No run yet.'));
}

export function schedules() {
  const form = prefixForm(() => list.restart());
  const list = pagedList(async from => {
    const prefix = form.submitted || PREFIX;
    const { kvs, more } = await readRange({ ...rangeOf(prefix), ...from && { key: from }, limit: ROWS_MAX });
    const cards = await Promise.all(kvs.filter(recordOf).map(kv => jobCard(kv, () => list.reload())));
    return {
      next: more ? keyAfter(kvs.at(-1).key) : null,
      content: cards.length ? cards : card(null, empty(`No scheduled jobs ${more || from ? 'among these keys' : `below ${prefix}`}.`)),
    };
  });
  return {
    content: [heading('Schedules', 'The jobs of AddScheduled. Enter the KeyPrefix of a job that has its own.'), form, list.element],
    update: report => list.follow(report.store.revision),
  };
}
