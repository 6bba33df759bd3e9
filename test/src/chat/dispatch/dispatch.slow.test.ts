import { describe, expect, test } from 'vitest';
import type { World } from '../../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';

describe('the audit', () => {
  let world: World;
  const entries = async (kind: string) => (await world.store.auditFrom(0, 500)).filter((entry) => entry.kind === kind);

  test('holds a look that failed', async () => {
    world = await openTestWorld();
    await world.vera.says('ct show 999');
    await world.vera.reads('No container with the number 999 was found');
    expect(await entries('read')).toMatchObject([
      { who: 'vera', body: { command: 'ct show', failure: { kind: 'not-found' } } },
    ]);
  });

  test('holds a request that was not made because another has its name', async () => {
    world = await openTestWorld();
    await world.oscar.says('ct create hostname:one node:ovh1 vmid:150');
    await world.oscar.reads('create CT 150 one');
    // Planned before the other one reserved the number.
    world.store.reserved = async () => new Set();
    await world.nina.says('ct create hostname:two node:ovh1 vmid:150');
    await world.nina.reads('belongs to request');
    expect(await entries('not-planned')).toMatchObject([{ who: 'nina', body: { command: 'ct create' } }]);
  });
});
