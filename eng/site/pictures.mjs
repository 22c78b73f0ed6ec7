// Takes the pictures of the docs. eng/site/pictures.sh runs it.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { chromium } from 'playwright-core';

const [synod, port, executablePath, work] = process.argv.slice(2);
const url = `http://127.0.0.1:${port}`;
const TERMINAL = { cols: 82, rows: 15 };
const THEMES = [
  { background: '#000000', foreground: '#e5e5e5' },
  { background: '#ffffff', foreground: '#000000' },
  { background: '#002b36', foreground: '#839496', red: '#dc322f', green: '#859900' },
  { background: '#fdf6e3', foreground: '#657b83', red: '#dc322f', green: '#859900' },
];

const browser = await chromium.launch({ executablePath });
const command = `stty cols ${TERMINAL.cols} rows ${TERMINAL.rows}; exec "$PROGRAM" dev --s3 --data-dir "$DATA" --first-client-port ${port}`;
const dev = spawn('script', ['-qfc', command, '/dev/null'],
  { env: { ...process.env, TERM: 'xterm-256color', LC_ALL: 'C.UTF-8', NO_COLOR: '', PROGRAM: synod, DATA: `${work}/data` } });
const ended = once(dev, 'exit');
let screen = '';
dev.stdout.setEncoding('utf8').on('data', text => { screen += text; });

const put = (key, value) =>
  fetch(`${url}/v3/kv/put`, { method: 'POST', body: JSON.stringify({ key: btoa(key), value: btoa(value) }) }).then(r => r.text());
const save = (what, name) => what.screenshot({ path: `docs/pictures/${name}.png` });

async function open(address, colorScheme, height = 860) {
  const page = await browser.newPage({ colorScheme, viewport: { width: 1280, height }, deviceScaleFactor: 1.5 });
  page.setDefaultTimeout(120000);
  await page.goto(address);
  return page;
}

async function write(seconds) {
  for (const end = Date.now() + seconds * 1000; Date.now() < end; await sleep(100)) {
    await Promise.all(Array.from({ length: 14 + 9 * Math.sin(Date.now() / 1800) }, (_, i) => put(`sensors/${i}`, `${end}`)));
  }
}

async function terminal(text) {
  const page = await open('about:blank', 'light');
  await page.setContent('<main style="display: inline-grid; grid-template-columns: auto auto"></main>');
  await page.addScriptTag({ path: `${work}/node_modules/@xterm/xterm/lib/xterm.js` });
  await page.addStyleTag({ path: `${work}/node_modules/@xterm/xterm/css/xterm.css` });
  for (const theme of THEMES) {
    await page.evaluate(([options, output]) => new Promise(done => {
      const box = document.querySelector('main').appendChild(document.createElement('div'));
      box.style = `padding: 4px 10px 16px 18px; background: ${options.theme.background}`;
      const emulator = new Terminal(options);
      emulator.open(box);
      emulator.write(output, done);
    }), [{ ...TERMINAL, theme, scrollback: 0, fontSize: 12, lineHeight: 1.2, fontFamily: 'DejaVu Sans Mono, monospace' }, text]);
  }
  await save(page.locator('main'), 'terminal');
}

async function cluster() {
  await once(spawn(synod, ['backup', `${work}/first.backup`, '--endpoints', url], { stdio: 'ignore' }), 'exit');
  const page = await open(url, 'dark', 920);
  await write(10);
  dev.stdin.write('l');
  await write(18);
  await save(page, 'console');
  dev.stdin.write('3');
  await write(5);
  await terminal(screen);
  await page.close();
}

async function keys() {
  const page = await open(`${url}/#keys`, 'light', 1000);
  await page.getByRole('button', { name: 'Watch' }).click();
  await page.getByText('Watching').waitFor();
  for (const [ordersPerMinute, retries] of [[100, 2], [250, 2], [250, 5]]) {
    await put('config/checkout', JSON.stringify({ ordersPerMinute, currency: 'EUR', payment: { provider: 'bank', retries } }));
  }
  await page.getByRole('group', { name: 'Keys' }).getByRole('button', { name: 'config/checkout' }).click();
  await page.getByText('created').waitFor();
  await save(page, 'keys');
}

async function usage() {
  const s3 = `http://127.0.0.1:${Number(port) + 6621}`;
  for (const [prefix, count] of Object.entries({ 'shop/orders/': 400, 'search/terms/': 170, 'sessions/': 60 })) {
    await Promise.all(Array.from({ length: count }, (_, i) => put(prefix + i, 'x'.repeat(2000))));
  }
  for (const [bucket, count] of Object.entries({ photos: 24, invoices: 7 })) {
    await fetch(`${s3}/${bucket}`, { method: 'PUT' });
    for (let i = 0; i < count; i++) await fetch(`${s3}/${bucket}/${i}`, { method: 'PUT', body: 'x'.repeat(300000) });
  }
  const page = await open(`${url}/#usage`, 'light', 760);
  await page.getByRole('list', { name: 'Buckets' }).waitFor();
  await page.getByRole('list', { name: 'Requests' }).waitFor();
  await save(page, 'usage');
}

async function explorer() {
  const moves = 'begin:p2,deliver:Prepare-1.p2-a2,deliver:Prepare-1.p2-a3,drop:Prepare-1.p2-a1,deliver:Accepted-1.p1-a1,'
    + 'deliver:Promise-1.p2-a2,deliver:Promise-1.p2-a3,deliver:Accept-1.p1-a2,deliver:Accept-1.p2-a3';
  const page = await open(`${url}/learn/#rivals?moves=${moves}`, 'light');
  await page.locator('svg .waiting').first().waitFor();
  await save(page, 'explorer');
  await page.getByRole('link', { name: 'Find a counter-example' }).click();
  await page.setViewportSize({ width: 1280, height: 760 });
  await page.locator('.violation').waitFor();
  await save(page, 'counter-example');
}

try {
  while (!screen.includes('3 of 3 up')) {
    if (dev.exitCode !== null) throw new Error(screen);
    await sleep(100);
  }
  await cluster();
  await keys();
  await usage();
  await explorer();
} finally {
  if (dev.exitCode === null) dev.stdin.write('q');
  await Promise.all([browser.close(), ended]);
}
