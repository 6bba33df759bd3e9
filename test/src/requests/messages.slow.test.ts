import { describe, expect, test } from 'vitest';
import { openTestWorld } from '../../support/fakes/test-world.ts';

describe('what a process that died left untold', () => {
  test('a run that ended is shown as ended at the next start', async () => {
    const world = await openTestWorld();
    const { oscar, alice } = world;
    await oscar.says('ct stop 120');
    await oscar.seesRequest('stop CT 120');
    const { store } = world;
    const wish = store.queueMessage.bind(store);
    // Killed between the end of the run in the journal and the wish for its last card.
    store.queueMessage = async (message) => {
      const [one] = await store.requests({ limit: 1 });
      if (one?.state !== 'done') await wish(message);
    };
    await alice.clicks('Approve');
    await world.becomes('done');
    await world.settled();
    expect(oscar.sees().join('\n')).not.toContain('is stopped on ovh4');
    await world.restart();
    await oscar.reads('CT 120 staging is stopped on ovh4');
    expect(world.writes()).toHaveLength(1);
  });

  test('a request whose card was never wished for gets one', async () => {
    const world = await openTestWorld();
    const { oscar } = world;
    const { store } = world;
    store.queueMessage = async () => undefined;
    await oscar.says('ct stop 120');
    await world.becomes('waiting');
    await world.restart();
    await oscar.seesRequest('stop CT 120');
  });
});
