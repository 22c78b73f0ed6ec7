// Shows what the address describes. Every control only changes the address.
import { byId, markNavigation, route, say, startHeader } from './shared/dom.js';
import { intro } from './intro.js';
import { scenario, search } from './player.js';
import { puzzle } from './puzzle.js';
import { sandbox } from './sandbox.js';
import { tasks } from './tasks.js';
import { neighbour, showPage } from './view.js';

const pages = { intro, play: sandbox, scenario, search };
let leaving;

async function show() {
  const { page, parameters } = route();
  const name = Object.hasOwn({ ...pages, ...tasks }, page) ? page : 'intro';
  leaving?.abort();
  const { signal } = leaving = new AbortController();
  markNavigation(name);
  say(byId('share'), 'Copy link');
  const [content, problem] = await (pages[name] ?? (tasks[name].world ? puzzle : sandbox))(parameters, signal, tasks[name], name)
    .then(built => [built, ''], error => [[], `This page cannot be shown. ${error.message}`]);
  if (signal.aborted) return;
  say(byId('problem'), problem);
  showPage(name, content);
}

startHeader();
byId('share').onclick = async () => {
  try {
    await navigator.clipboard.writeText(location.href);
    say(byId('share'), 'Link copied');
  } catch {
    prompt('Copy this link:', location.href); // Browsers refuse the clipboard to pages without TLS.
  }
};
addEventListener('keydown', event => {
  if (!event.key.startsWith('Arrow') || event.altKey || event.metaKey || event.target.matches('select')) return;
  const next = neighbour(event);
  if (next) {
    event.preventDefault();
    next.focus();
  }
  document.querySelector(`[aria-keyshortcuts=${event.key}]`)?.click();
});
addEventListener('hashchange', show);
show();
