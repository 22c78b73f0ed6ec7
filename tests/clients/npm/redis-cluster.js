// ioredis in Cluster mode over TLS. Arguments: the directory of the certificates, and host:port of one node.
// Prints the master, and counts until its input ends. Then it counts once more, and prints the master and "done".
'use strict';
const assert = require('node:assert');
const { once } = require('node:events');
const fs = require('node:fs');
const { Cluster } = require('ioredis');

async function main() {
  const read = name => fs.readFileSync(`${process.argv[2]}/${name}`);
  const [host, port] = process.argv[3].split(':');
  const cluster = new Cluster([{ host, port: Number(port) }], {
    redisOptions: { tls: { ca: read('ca.crt'), cert: read('root.crt'), key: read('root.key') } },
    slotsRefreshTimeout: 60000,
    maxRedirections: 1000,
  });
  cluster.on('error', error => console.error(error.message));
  let last = 0;
  const count = async () => {
    const [[, a], [, b]] = await cluster.multi().incr('{js}a').incr('{js}b').exec();
    assert.ok(a === b && a > last, `${a} and ${b} follow ${last}`);
    last = a;
  };
  await count();
  console.log(cluster.slots[0][0]);
  let isKilled = false;
  once(process.stdin.resume(), 'end').then(() => { isKilled = true; });
  while (!isKilled) await count();
  await count();
  console.log(cluster.slots[0][0]);
  cluster.disconnect();
  console.log('done');
}

main().catch(error => {
  console.error(error);
  process.exit(1);
});
