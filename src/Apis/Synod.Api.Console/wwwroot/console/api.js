// Requests to the node. The token is in the storage of this tab, and no cookie exists that another site could use.
import { storage } from './shared/dom.js';

const TOKEN = 'synod-token';
const USER = 'synod-user';
const STREAMS_MAX = 3;
const REQUEST_MS_MAX = 15000;
const SILENCE_MS_MAX = 5000;

const session = storage('sessionStorage');
// The address of the page can contain the password of a proxy, and fetch refuses such addresses.
const urlOf = path => new URL(path, location.origin + location.pathname);

export const token = () => session.getItem(TOKEN);

/** The gateway words its errors as etcd does. */
function plain(message) {
  const reason = message.replace(/^rpc error: code = \w+ desc = /, '').replace('etcdserver: ', '');
  return reason === 'permission denied' ? 'Your user has no permission for this.' : reason;
}

async function request(path, options, ownHeaders) {
  const headers = { ...ownHeaders, ...token() && { Authorization: token() } };
  const answer = await fetch(urlOf(path), { headers, signal: AbortSignal.timeout(REQUEST_MS_MAX), ...options });
  if (answer.ok) return answer;
  const isJson = answer.headers.get('Content-Type')?.includes('json');
  const message = isJson ? (await answer.json()).message : `HTTP status ${answer.status}`;
  throw Object.assign(new Error(plain(message)), { status: answer.status, isExplained: isJson });
}

/** Calls the JSON gateway. Keys and values are Base64, and 64-bit numbers are strings. */
export const call = async (path, body = {}) =>
  (await request(`v3/${path}`, { method: 'POST', body: JSON.stringify(body) })).json();
export const get = async (path, query) => (await request(`${path}?${new URLSearchParams(query)}`)).json();
export const read = (path, query) => get(`console/${path}`, query);
export const post = async (path, body) =>
  (await request(`console/${path}`, { method: 'POST', body }, { 'Content-Type': 'application/json' })).json();

/** Returns whether the previous login of this tab had the same user. */
export async function logIn(name, password) {
  session.setItem(TOKEN, (await call('auth/authenticate', { name, password })).token);
  const isSameUser = session.getItem(USER) === name;
  session.setItem(USER, name);
  return isSameUser;
}

export function logOut() {
  session.removeItem(TOKEN);
  location.reload();
}

// A browser opens six HTTP/1.1 connections to a node for all its windows. Six streams would block every request.
async function reserveStream(signal) {
  const ended = new Promise(done => signal.addEventListener('abort', done));
  for (let i = 0; i < STREAMS_MAX; i++) {
    const isReserved = await new Promise((answer, fail) => {
      navigator.locks.request(`synod-stream-${i}`, { ifAvailable: true }, lock => {
        answer(lock != null);
        return lock && ended;
      }).catch(fail);
    });
    if (isReserved) return true;
  }
  return false;
}

/** Yields the reports of the node, or only one if this window gets no stream. EventSource cannot send a token. */
export async function* reports(wantsStream) {
  const end = new AbortController();
  const guarded = work => {
    const timer = setTimeout(() => end.abort(), SILENCE_MS_MAX);
    return work.finally(() => clearTimeout(timer));
  };
  try {
    // Locks need TLS or loopback, and permission for site data. Otherwise the window with the focus gets the stream.
    const isReserved = wantsStream && await reserveStream(end.signal).catch(() => null);
    const mayStream = () => isReserved ?? document.hasFocus();
    if (!mayStream()) {
      yield await guarded(request('console/status', { signal: end.signal }).then(answer => answer.json()));
      return;
    }
    const { body } = await guarded(request('console/events', { signal: end.signal }));
    const reader = body.pipeThrough(new TextDecoderStream()).getReader();
    for (let rest = '', chunk; mayStream() && !(chunk = await guarded(reader.read())).done;) {
      const events = (rest + chunk.value).split('\n\n');
      rest = events.pop();
      for (const event of events) yield JSON.parse(event.slice('data: '.length));
    }
  } finally {
    end.abort();
  }
}

/**
 * Watches ranges until the signal ends it. onProgress runs when all events up to now have arrived.
 * onEnd gets the reason, and the revision of the compaction that has caused it, or 0.
 */
export function watch(ranges, signal, { onEvents, onProgress, onEnd }) {
  const socket = new WebSocket(urlOf('v3/watch').href.replace(/^http/, 'ws'), token() ? ['Bearer', token()] : []);
  const send = message => socket.send(JSON.stringify(message));
  let isAnswered = true;
  // A connection can die without a notice, and proxies close idle ones. So the node has to answer regularly.
  const probes = setInterval(() => {
    if (!isAnswered) return onEnd('the node does not answer');
    isAnswered = false;
    if (socket.readyState === WebSocket.OPEN) send({ progress_request: {} });
  }, REQUEST_MS_MAX);
  socket.onopen = () => ranges.forEach(range => send({ create_request: range }));
  socket.onclose = () => signal.aborted || onEnd('the connection was closed');
  socket.onmessage = ({ data }) => {
    const { result, error } = JSON.parse(data);
    isAnswered = true;
    if (!result || result.canceled) {
      onEnd(plain(result?.cancel_reason ?? error?.message ?? 'the node has cancelled it'), Number(result?.compact_revision ?? 0));
    } else if (result.created || result.events) {
      onEvents(result.events ?? []);
      if (result.created && onProgress) send({ progress_request: {} });
    } else {
      onProgress?.();
    }
  };
  signal.addEventListener('abort', () => {
    clearInterval(probes);
    socket.close();
  });
}
