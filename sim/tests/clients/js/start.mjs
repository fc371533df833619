import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { Client } from '@opensearch-project/opensearch';
const up = spawn('wlmsim', 'up --http 127.0.0.1:0 --format json --exit-with-parent'.split(' '), { stdio: ['ignore', 'pipe', 'inherit'] });
const client = new Client({ nodes: JSON.parse(await once(up.stdout, 'data')).nodes.map((node) => node.url) });
await client.index({ index: 'films', id: '1', body: { title: 'Up' }, refresh: true });
await client.http.put({ path: '/_wlmsim/throttle', body: { next: 1 } });
console.log(await client.search({ index: 'films' }).catch((error) => error.statusCode)); // 429
console.log((await client.search({ index: 'films' })).body.hits.hits[0]._source.title); // Up
await client.close(); up.kill();
