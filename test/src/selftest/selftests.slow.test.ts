import { expect, test } from 'vitest';
import { DEFAULT_PVE } from '../../../adapters/simulator/index.ts';
import type { World } from '../../support/fakes/bot-world.ts';
import { agreeUntil, atTerminal, clusterOf, openSelftestWorld } from './selftest-world.ts';

const openAlerts = async (world: World) => {
  world.clock.passes(20_000);
  await world.polls();
  return (await world.store.incidents({ states: ['open'] })).map(({ key }) => key).sort();
};

test.each(['8.4', DEFAULT_PVE] as const)(
  'on %s an admin starts a selftest, which passes and cleans up',
  async (pve) => {
    const world = await openSelftestWorld({ pve });
    // A former guest had the first free number.
    const old = 'backups:backup/vzdump-lxc-100-2020_01_01-00_00_00.tar.zst';
    const backup = { storage: 'backups', vmid: 100, content: 'backup', format: 'tar.zst', size: 1, used: 1 } as const;
    world.simulator.world.volumes.push({ ...backup, volid: old, ctime: 1_577_836_800 });
    const [before, alerts] = [await clusterOf(world), await openAlerts(world)];

    const terminal = atTerminal(world);
    await world.alice.reads('Start a selftest on cluster off?', 'in your name', '9. Restore that backup');
    await expect.poll(terminal.screen, { timeout: 30_000 }).toContain('Waiting in chat for an admin to press Start');
    await world.oscar.clicks('Start');
    await world.oscar.reads('The selftest was not started', 'ask an admin to press Start');
    expect(world.writes()).toEqual([]);
    await world.alice.clicks('Start');

    await agreeUntil(world, 'ct destroy');
    expect(world.guest(105)?.config).toMatchObject({ hostname: `selftest-${terminal.id}`, protection: 0 });
    expect(world.simulator.world.state.backupJobs).toEqual(before.backupJobs);
    await openAlerts(world);
    await agreeUntil(world);

    const { report, verdict } = await terminal.ended;
    expect(verdict, terminal.screen()).toBe('passed');
    expect(await clusterOf(world)).toEqual(before);
    expect(await openAlerts(world)).toEqual(alerts);
    await world.vera.reads('Selftest PASSED on cluster off: 9 of 9 steps held', 'Nothing of it is left');
    const requests = await world.store.requests({});
    expect(requests.map(({ requester, state, votes }) => [requester, state, votes.length > 0])).toEqual(
      Array.from({ length: 13 }, () => ['alice', 'done', true]),
    );
    expect(terminal.screen()).toContain('Expect up to 13 requests');
    expect(report).toMatch(/remove copy: ct destroy .*remove container: ct destroy /s);
    expect(report).toContain(`Proxmox VE:     ${pve}.`);
    expect(report).toMatch(/Storage: +zfspool\nBackup storage: nfs/);
  },
);
