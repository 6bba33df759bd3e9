import { expect, test } from 'vitest';
import type { News } from '../../../../src/core/alerts/news.ts';
import { openMonitoredWorld, runClusterFor } from '../monitored-world.ts';

/** The token of a cluster loses its sight of things that have alerts. */
async function monitored() {
  const world = await openMonitoredWorld();
  const news: News[] = [];
  world.bot.incidents.take = async (_, some) => void news.push(...some);
  async function minutes(count: number) {
    await runClusterFor(world, count);
    // Nothing runs the replication jobs here, so they really become late.
    return news
      .splice(0)
      .filter(({ kind }) => kind !== 'replication-overdue')
      .map(({ kind, phase }) => `${kind} ${phase}`);
  }
  const { state } = world.simulator.world;
  const hide = (path: string) => state.acl.push({ path, role: 'NoAccess', ugid: 'bascule@pve', propagate: true });
  const storage = state.storages.get('backups')!;
  storage.used = storage.total * 0.97;
  expect(await minutes(2)).toContain('storage-full opens');
  return { state, hide, minutes };
}

test.each(['/vms', '/vms/103', '/storage/backups'])('lost rights on %s raise only NOT MONITORED', async (path) => {
  const { state, hide, minutes } = await monitored();
  hide(path);
  expect(await minutes(4)).toEqual(['not-monitored opens']);
  state.acl.pop();
  expect(await minutes(2)).toEqual(['monitored-again ends']);
});

test('a guest that was destroyed is not missed, although no right on it is left', async () => {
  const { state, hide, minutes } = await monitored();
  hide('/vms/102');
  state.guests.delete(102);
  expect(await minutes(2)).not.toContain('not-monitored opens');
});
