import { test } from 'vitest';
import { openWithGuests } from './several-guests-world.ts';

async function openWithRule(affinity: 'positive' | 'negative', node: string) {
  const { world, ask } = await openWithGuests([{}, { node }], { ha: [{ sid: 'ct:301' }, { sid: 'ct:302' }] });
  const rule = { rule: 'pair', order: 1, type: 'resource-affinity', affinity, resources: 'ct:301,ct:302' } as const;
  world.simulator.world.state.ha.rules.set('pair', rule);
  return { ask };
}

test('guests that HA keeps apart do not move to one node, and are not all shut down in silence', async () => {
  const { ask } = await openWithRule('negative', 'ovh2');
  await ask('migrate a,b ovh3', 'Refused: 302 b: An HA rule keeps it apart from CT 301 a');
  await ask('shutdown a,b', 'all of them will be off');
});

test('a guest that HA moves along with another is not moved twice', async () => {
  const { ask } = await openWithRule('positive', 'ovh1');
  await ask('migrate a,b ovh3', 'Refused: 302 b: HA moves it along with CT 301 a');
});
