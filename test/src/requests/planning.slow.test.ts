import { expect, test } from 'vitest';
import { forbid, IN_DATA, openWithRules } from '../access/site-rules.ts';

test('a guest that a rule keeps from the schedule does not cost the others their snapshots', async () => {
  const rule = forbid('principal, action in Action::"changes", resource is Guest', IN_DATA);
  const house = { snapshots: [{ vmids: [110, 120], keep: { daily: '7d' } }] };
  const world = await openWithRules(rule, { watch: true, cluster: { house } });
  const { alice } = world;
  await world.runs('snapshots');
  await alice.reads('Scheduled snapshots NOT possible for 1 guest', 'CT 110 metabase: Not that one.');
  expect(world.writes()).toEqual(['POST /nodes/ovh4/lxc/120/snapshot']);
});
