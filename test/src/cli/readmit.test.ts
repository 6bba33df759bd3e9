import { expect, test } from 'vitest';
import { readmit } from '../../../src/cli/readmit.ts';
import { OPS } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

test('bascule readmit lifts a removal while the bot runs, and the channel is told', async () => {
  const world = await openTestWorld({ cluster: { alerts: [{ slack: OPS }] } });
  await expect(readmit('vera', world.config)).rejects.toThrow('vera is not removed');
  await world.alice.says('person remove @vera');
  await world.nina.clicks('Approve');
  await world.becomes('done');
  await readmit('vera', world.config);
  world.clock.passes(5000);
  await world.nina.reads('Readmitted at the bot’s terminal: vera');
  expect(await world.store.auditFrom(0, 100)).toContainEqual(
    expect.objectContaining({ kind: 'readmitted', who: 'vera' }),
  );
});
