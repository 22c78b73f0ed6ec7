// ioredis in Sentinel mode. Arguments: host:port of each sentinel.
// Counts, prints the master, and waits until the key "killed" exists. Then it counts once more.
'use strict';
const { setTimeout } = require('node:timers/promises');
const { Redis } = require('ioredis');

async function main() {
  const sentinels = process.argv.slice(2).map(address => address.split(':'))
    .map(([host, port]) => ({ host, port: Number(port) }));
  const redis = new Redis({ sentinels, name: 'mymaster', maxRetriesPerRequest: null });
  redis.on('error', error => console.error(error.message));
  await redis.incr('visits');
  console.log(`${redis.stream.remoteAddress}:${redis.stream.remotePort}`);
  while (!await redis.exists('killed')) await setTimeout(20);
  await redis.incr('visits');
  redis.disconnect();
}

main().catch(error => {
  console.error(error);
  process.exit(1);
});
