import { setTimeout } from 'node:timers/promises';

export async function patiently(search, attempts = 5) { // await patiently(() => client.search(...))
  for (let attempt = 1; ; attempt++) {
    try {
      return await search();
    } catch (error) {
      if (error.statusCode !== 429 || attempt === attempts) throw error;
    }
    await setTimeout(50 * 2 ** attempt * (1 + Math.random()));
  }
}
