import { describe, expect, test } from 'vitest';
import type { Marks } from '../../../../adapters/simulator/cluster/marks.ts';
import { installationWorld, siteGuest } from '../../../../adapters/simulator/fleet/spare.ts';
import { ManualClock } from '../../../../adapters/simulator/index.ts';
import { HOUR, toMs, toSeconds } from '../../../../src/core/basics/time-units.ts';
import { openTestClient } from '../../../support/fakes/simulator-client.ts';

const KINDS = [
  { kind: 'lxc', system: 'rootfs', data: 'mp0', options: 'mp=/srv' },
  { kind: 'qemu', system: 'scsi0', data: 'scsi1', options: 'backup=0' },
] as const;

describe.each(KINDS)('the marks of a guest of the type $kind', ({ kind, system, data, options }) => {
  async function openSite() {
    const clock = new ManualClock();
    const began = toSeconds(clock.now());
    const spec = installationWorld({
      cluster: 'off',
      nodes: ['virt1', 'virt2', 'virt3'],
      guests: [siteGuest(101, 'app', { kind, moreDisks: [{ key: data, disk: 8, options }] })],
      replication: [{ id: '101-0', target: 'virt2' }],
    });
    const { simulator, call } = await openTestClient({ clock, world: spec });
    const { world } = simulator;
    const hourOf = (at: number) => Math.max(0, Math.round((at - began) / HOUR));
    const inHours = (marks: Marks) => marks.map(({ disk, from, until }) => `${disk} ${hourOf(from)}-${hourOf(until)}`);
    return {
      simulator,
      inHours,
      anHourPasses: () => clock.jump(toMs(HOUR)),
      async asRoot(method: string, path: string, params = {}) {
        const { data: upid, reason } = await call(method, `/nodes/virt1/${path}`, params, { token: 'root@pam!root' });
        await clock.advance(200);
        expect(simulator.tasks.find(upid)?.exitstatus, reason).toMatch(/^(OK|WARN)/);
      },
      /** What that guest finds on its disks, in hours since the beginning. */
      found(vmid = 101) {
        world.data.flushAll();
        return inHours(
          world.data.disksOf(world.guest(vmid)!).flatMap(({ volume }) => world.data.marksOn(volume)),
        ).sort();
      },
    };
  }
  const both = (...spans: string[]) => spans.flatMap((span) => [`${system} ${span}`, `${data} ${span}`]).sort();

  test('grow only while it runs', async () => {
    const { anHourPasses, asRoot, found } = await openSite();
    for (const verb of ['shutdown', 'start']) {
      await anHourPasses();
      await asRoot('POST', `${kind}/101/status/${verb}`);
    }
    await anHourPasses();
    expect(found()).toEqual(both('0-1', '2-3'));
  });

  test('come back from a backup as they were then, but not those of a disk that it leaves out', async () => {
    const { anHourPasses, asRoot, found, simulator } = await openSite();
    await anHourPasses();
    await asRoot('POST', 'vzdump', { vmid: 101, storage: 'pbs' });
    await anHourPasses();
    const { volid } = simulator.backups.of(101)[0]!;
    const source = kind === 'lxc' ? { restore: 1, ostemplate: volid } : { archive: volid };
    await asRoot('POST', kind, { vmid: 102, storage: 'local-zfs', ...source });
    expect(found(102)).toEqual([`${system} 0-1`]);
  });

  test('go back to a snapshot, and reach a clone', async () => {
    const { anHourPasses, asRoot, found } = await openSite();
    await anHourPasses();
    await asRoot('POST', `${kind}/101/snapshot`, { snapname: 'before' });
    await anHourPasses();
    await asRoot('POST', `${kind}/101/snapshot/before/rollback`);
    await asRoot('POST', `${kind}/101/clone`, { newid: 102 });
    expect([found(), found(102)]).toEqual([both('0-1'), both('0-1')]);
  });

  test('reach the replica only with a run, and stay on a node that is lost', async () => {
    const { anHourPasses, found, inHours, simulator } = await openSite();
    const { world } = simulator;
    await anHourPasses();
    simulator.replicationRound();
    await (world.clock as ManualClock).advance(200);
    await anHourPasses();
    await simulator.unplug('virt1');
    await anHourPasses();
    const old = world.data.disksOf(world.guest(101)!);
    world.reassign(world.guest(101)!, 'virt2');
    expect(found()).toEqual(both('0-1'));
    expect(inHours(old.flatMap(({ volume }) => world.data.marksHeldBy(volume))).sort()).toEqual(both('0-2'));
  });

  test('move with it, and reach a copy that zfs has sent', async () => {
    const { anHourPasses, asRoot, found, inHours, simulator } = await openSite();
    await anHourPasses();
    const sent = simulator.disks.copy(simulator.disks.root(simulator.world.guest(101)!), 'virt3', 'rpool/backup');
    await anHourPasses();
    await asRoot('POST', `${kind}/101/status/shutdown`);
    await asRoot('POST', `${kind}/101/migrate`, { target: 'virt3' });
    expect(found()).toEqual(both('0-2'));
    expect(inHours(simulator.world.data.marksOn(sent.volume))).toEqual([`${system} 0-1`]);
  });
});
