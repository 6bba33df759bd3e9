import { expect, test } from 'vitest';
import { buildWorld } from '../../../../adapters/simulator/cluster/build-world.ts';
import { DEFAULT_PVE, ManualClock, SITE_WORLDS } from '../../../../adapters/simulator/index.ts';

test('what a restore writes shows in the next round, and what a test fills shows at once', async () => {
  const clock = new ManualClock(Date.UTC(2027, 0, 13));
  const world = buildWorld(SITE_WORLDS.homelab(), DEFAULT_PVE, clock);
  const { reports } = world;
  const storage = world.state.storages.get('local-lvm')!;
  reports.beforeWriting('pve', storage, 100);
  await clock.advance(9999);
  reports.beforeWriting('pve', storage, 200);
  expect(reports.outdatedUse('pve', storage)).toBe(100);
  await clock.advance(1);
  expect(reports.outdatedUse('pve', storage)).toBeUndefined();
  reports.beforeWriting('pve', storage, 300);
  world.fill('pve', storage.id);
  expect(reports.outdatedUse('pve', storage)).toBeUndefined();
});
