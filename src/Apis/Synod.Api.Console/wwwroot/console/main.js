// Follows the reports of the node, and shows the page that the address names.
// A page is a function that returns its content, and an update(report) that runs for each report.
import { byId, fill, h, markNavigation, route, say, startHeader } from './shared/dom.js';
import { logIn, logOut, reports, token } from './api.js';
import { cluster, healthOf, take } from './cluster.js';
import { clock } from './format.js';
import { loadUser, mayOpen, user } from './user.js';
import { action, card, empty, hasUnsavedText, heading, mayDiscardText } from './widgets.js';
import { overview } from './pages/overview.js';
import { alarms, check, groups, members } from './pages/tables.js';
import { keys } from './pages/keys.js';
import { buckets } from './pages/buckets.js';
import { objects } from './pages/objects.js';
import { registers } from './pages/registers.js';
import { tree } from './pages/tree.js';
import { usage } from './pages/usage.js';
import { tables } from './pages/rows.js';
import { elections, leases, locks } from './pages/coordination.js';
import { schedules } from './pages/schedules.js';

const RECONNECT_MS = 1000;
const POLLING_MS = 300000;
const STORE_PAGES = ['tables', 'registers', 'objects', 'buckets', 'tree'];
const pages = {
  overview, members, groups, alarms, check, keys, tables, registers, objects, buckets, tree, leases, locks, elections,
  schedules, usage,
};
let page, leaving;

const closedPage = () => ({
  content: [heading('Not permitted'), card(null, empty(`This page needs the role root, which the user ${user.name} lacks.`))],
  update() {},
});

function openPage() {
  const name = Object.hasOwn(pages, route().page) ? route().page : 'overview';
  leaving?.abort();
  leaving = new AbortController();
  page = mayOpen(name) ? pages[name](leaving.signal) : closedPage();
  markNavigation(name);
  say(byId('problem'), '');
  fill(byId('page'), page.content);
  updatePage();
}

function updatePage() {
  document.title = `${document.querySelector('h1').textContent} · ${cluster.report.name} · Synod`;
  page.update(cluster.report);
}

function showHealth(text, tone) {
  say(byId('health'), text);
  byId('health').className = `badge ${tone}`;
  byId('logout').hidden = !token();
}

function showUser() {
  byId('user').hidden = !user.name;
  fill(byId('user'), h('span', { class: 'muted' }, 'Logged in as '), h('b', {}, user.name));
}

function showReport(report, hasOtherRights) {
  const isOtherCluster = cluster.report && cluster.report.cluster !== report.cluster;
  take(report);
  say(byId('offline'), '');
  say(byId('node'), report.name);
  for (const part of document.querySelectorAll('nav .learn')) part.hidden = !report.hasExplorer;
  for (const name of STORE_PAGES) {
    document.querySelector(`nav [href="#${name}"]`).hidden = !mayOpen(name)
      || (report.stores?.every(store => store.page !== name) ?? false);
  }
  showHealth(...healthOf(report));
  if (isOtherCluster) history.replaceState(null, '', `#${route().page}`); // Otherwise a linked key would open again.
  if (page && !isOtherCluster && (!hasOtherRights || hasUnsavedText())) updatePage();
  else openPage();
  if (isOtherCluster) say(byId('problem'), `This address now leads to another cluster, ${report.cluster}.`);
}

function showOffline(error) {
  if (byId('offline').textContent) return;
  const { report } = cluster;
  const others = report?.members.filter(m => m.name !== report.name && /^https?:\/\//.test(m.clientUrls[0])) ?? [];
  cluster.isOnline = false;
  showHealth('Disconnected', 'bad');
  fill(byId('offline'), error.status ? error.message : 'This node does not answer. The console keeps trying.',
    page && ` What you see is from ${clock(report.time)}.`,
    others.map(member => h('a', { href: member.clientUrls[0] }, `Open ${member.name}`)));
  page?.update(report);
}

const showLogin = () => new Promise(done => {
  const name = h('input', { autocomplete: 'username', required: true });
  const password = h('input', { type: 'password', autocomplete: 'current-password' });
  say(byId('offline'), '');
  byId('user').hidden = true;
  showHealth('Not logged in', '');
  fill(byId('page'),
    h('form', { class: 'card stack login', onsubmit: action(() => logIn(name.value, password.value).then(done)) },
      heading('Log in', 'This cluster has users.'), h('label', {}, 'User', name), h('label', {}, 'Password', password),
      h('button', { class: 'primary' }, 'Log in')));
  name.focus();
});

// A token can expire during an edit, so the same user gets the page back as it was.
async function askForLogin() {
  const [interrupted, address] = [page, location.hash];
  page = null;
  const isSameUser = await showLogin();
  if (!interrupted || !isSameUser || address !== location.hash) return;
  page = interrupted;
  fill(byId('page'), page.content);
}

// A hidden tab leaves its stream to the visible ones.
async function follow() {
  let pollsUntil = 0;
  let rightsOf;
  while (true) {
    if (document.hidden) await new Promise(shown => addEventListener('visibilitychange', shown, { once: true }));
    const wantsStream = Date.now() >= pollsUntil;
    let hasReported = false;
    try {
      for await (const report of reports(wantsStream)) {
        hasReported = true;
        const rights = `${report.cluster} ${report.accessRevision}`;
        const hasOtherRights = rights !== rightsOf && await loadUser();
        if (rights !== rightsOf) showUser();
        rightsOf = rights;
        queueMicrotask(() => showReport(report, hasOtherRights)); // A bug in a page must not look like a dead node.
        if (document.hidden) break;
      }
    } catch (error) {
      if (error.status === 401) {
        await askForLogin();
        rightsOf = null;
        continue;
      }
      // A proxy that buffers answers delivers no event, and the node has a limit of streams. Single reports still work.
      if ((error.name === 'AbortError' || error.status === 503) && wantsStream && !hasReported) {
        pollsUntil = Date.now() + POLLING_MS;
        continue;
      }
      showOffline(error);
    }
    await new Promise(wake => setTimeout(wake, RECONNECT_MS));
  }
}

startHeader();
byId('logout').onclick = () => {
  if (!mayDiscardText()) return;
  document.querySelector('textarea')?.remove(); // Otherwise the browser asks again.
  logOut();
};
addEventListener('hashchange', ({ oldURL }) => {
  if (!mayDiscardText()) history.replaceState(null, '', new URL(oldURL).hash);
  else if (page) openPage();
});
addEventListener('beforeunload', event => hasUnsavedText() && event.preventDefault());
addEventListener('keydown', event => {
  const search = document.querySelector('[type=search]');
  if (event.key !== '/' || !search || event.target.matches('input, textarea')) return;
  event.preventDefault();
  search.focus();
});
follow();
