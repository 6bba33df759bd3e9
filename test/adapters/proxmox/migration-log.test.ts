import { describe, expect, test } from 'vitest';
import { MigrationLog } from '../../../adapters/proxmox/migration-log.ts';
import { DEFAULT_PVE } from '../../../adapters/simulator/index.ts';
import type { Probe } from '../../../src/core/plans/plan.ts';
import { openCluster } from './simulated-cluster.ts';

function heard(...lines: readonly string[]) {
  const log = new MigrationLog();
  for (const line of lines) log.readLine(line);
  return log.result();
}

describe('the log of a migration', () => {
  test('tells how long a container was down and how fast it was copied', () => {
    const told = heard(
      '2026-12-22 23:59:38 shutdown CT 101',
      "2026-12-22 23:59:39 starting migration of CT 101 to node 'pve2' (127.0.0.12)",
      '2026-12-22 23:59:41 full send of rpool/data/subvol-101-disk-0@__migration__ estimated size is 1.50G',
      "2026-12-23 00:00:01 successfully imported 'local-zfs:subvol-101-disk-0'",
      '2026-12-23 00:00:05 start container on target node',
      '2026-12-23 00:00:08 migration finished successfully (duration 00:00:30)',
    );
    expect(told).toEqual({ away: 30, copied: { bytes: 1.5 * 1024 ** 3, seconds: 20 } });
  });

  test('tells how long a VM paused', () => {
    expect(heard('2026-12-22 19:23:48 average migration speed: 1.0 GiB/s - downtime 54 ms')).toEqual({ away: 0.054 });
  });

  test('of one that was off, or that failed, tells nothing', () => {
    expect(heard('2026-12-22 19:23:48 migration finished successfully (duration 00:00:10)', 'TASK OK')).toBeUndefined();
    expect(
      heard('2026-12-22 19:23:38 shutdown CT 101', '2026-12-22 19:23:48 ERROR: migration aborted'),
    ).toBeUndefined();
  });
});

describe.each(['8.4', DEFAULT_PVE] as const)('after a lost answer, a cluster of %s tells', (pve) => {
  test('whether a guest has moved, is there but down, or is where it was', async () => {
    const world = await openCluster(pve);
    const { writer } = world.connect();
    const wanted = (target: string): Probe => ({
      ...{ kind: 'guest-moved', node: 'ovh4', type: 'lxc', vmid: 120, running: true, target },
    });
    const look = (target: string) => writer.probe(wanted(target), { run: 'r1', intentAt: Date.now() });
    expect(await look('ovh2')).toMatchObject({ state: 'absent', evidence: 'CT 120 is running on ovh4' });
    const path = '/nodes/ovh4/lxc/120/migrate';
    const { upid } = await writer.send({ method: 'POST', path, params: { target: 'ovh2', restart: 1 } });
    expect(await writer.followTask(upid!)).toMatchObject({ ok: true, result: { away: expect.any(Number) } });
    expect(await look('ovh2')).toMatchObject({ state: 'done', evidence: 'CT 120 is running on ovh2' });
    const guest = world.sim.world.state.guests.get(120)!;
    guest.running = false;
    expect(await look('ovh2')).toMatchObject({ state: 'partial', evidence: 'CT 120 is stopped on ovh2' });
    Object.assign(guest, { running: true, lock: 'migrate' });
    expect(await look('ovh2')).toMatchObject({
      state: 'partial',
      evidence: expect.stringContaining('locked (migrate)'),
    });
    world.sim.world.state.guests.delete(120);
    expect(await look('ovh2')).toMatchObject({ state: 'unknown' });
  });
});
