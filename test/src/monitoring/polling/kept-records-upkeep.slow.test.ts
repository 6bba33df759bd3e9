import { expect, onTestFinished, test } from 'vitest';
import { openShells } from '../../../../adapters/simulator/shell/index.ts';
import { HOUR, toSeconds } from '../../../../src/core/basics/time-units.ts';
import { losePve2, openPair, runningOn, vm } from '../../../handlers/guest/recover/failed-node.ts';
import { letTimePass } from '../../../support/fakes/small-site.ts';

test('a privileged container that root has restored has its old disks listed, and goes back by root’s lines', async () => {
  const world = await openPair([vm(101, { kind: 'lxc', config: { unprivileged: 0 } })], {}, { replication: [] });
  const { simulator } = world;
  const shells = await openShells(simulator);
  onTestFinished(() => shells.close());
  async function typeAsRoot(lines: string): Promise<void> {
    let answer: { code: number } | undefined;
    void shells.type('pve1', lines).then((result) => {
      answer = result;
    });
    const later = () => {
      world.tasks.passes(2000);
      return answer;
    };
    await expect.poll(later, { interval: 50, timeout: 60_000 }).toBeDefined();
    expect(answer).toMatchObject({ code: 0 });
    await letTimePass(world, 3);
  }
  for (const node of simulator.nodes) Object.assign(simulator.nodeProgram(node).config!, { privileged: [] });
  simulator.backups.add(101, { storage: 'backups', at: Math.floor(toSeconds(world.clock.now())) - 5 * HOUR });
  await losePve2(world);
  const config = '/etc/pve/nodes/pve2/lxc/101.conf';
  const file = "$(pvesm list backups --vmid 101 | tail -n 1 | cut -d ' ' -f 1)";
  await typeAsRoot(`mv ${config} ${config}.kept-7 && pct restore 101 ${file} --storage local-zfs && pct start 101`);
  await simulator.plug('pve2');
  await letTimePass(world, 4);
  await world.oscar.reads(
    'pve2 keeps the old disks of 101 guest101',
    'Only local-zfs:subvol-101-disk-0 has what it wrote',
  );

  await world.oscar.says('recover 101 target:pve2');
  const refusal = await world.oscar.reads('did not go back', 'type as root on pve1');
  expect(refusal).not.toContain('--privileged');
  await typeAsRoot(/ls \/etc\/pve.*status\/start/.exec(refusal)![0]);
  expect(runningOn(world, 'pve2')).toEqual([101]);
  await world.oscar.reads('pve1 keeps the old disks of 101 guest101');
});
