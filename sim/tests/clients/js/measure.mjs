// Searches once and prints what the application gets: see clients_test.go.
import { Client } from '@opensearch-project/opensearch';
import { patiently } from './policy.mjs';

const [mode, ...nodes] = process.argv.slice(2);
const client = new Client({ nodes });
const search = () => client.search({ index: 'logs' });
try {
  if (mode === 'msearch') {
    const { body } = await client.msearch({ index: 'logs', body: [{}, {}, {}, {}] });
    console.log('no error; items', ...body.responses.map((item) => item.status));
  } else {
    await (mode === 'policy' ? patiently(search) : search());
    console.log('hits');
  }
} catch (error) {
  console.log(`\`${error.name}\``);
}
await client.close();
