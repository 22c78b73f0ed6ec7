// Calls the class Exports of Synod.Explorer.Browser.

function start() {
  const worker = new Worker(new URL('worker.js', import.meta.url), { type: 'module' });
  const broken = new Promise((_, fail) => { worker.onerror = () => fail(new Error('The WebAssembly files did not load.')); });
  const ask = (...request) => Promise.race([broken, new Promise((done, fail) => {
    const { port1, port2 } = new MessageChannel();
    port1.onmessage = ({ data }) => {
      port1.close();
      if (data.result) done(data.result);
      else fail(new Error(data.error));
    };
    worker.postMessage(request, [port2]);
  })]);
  return { worker, ask };
}

export const { ask } = start();
export const catalog = ask('Catalog');
const found = new Map();

/** Searches in a worker of its own, because only the end of its worker can stop a search. */
export async function counterExample(bug, signal) {
  if (!found.has(bug)) {
    const own = start();
    signal.addEventListener('abort', () => own.worker.terminate());
    found.set(bug, await own.ask('Search', bug).finally(() => own.worker.terminate()));
  }
  return found.get(bug);
}
