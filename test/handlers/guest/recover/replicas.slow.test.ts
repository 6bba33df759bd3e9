import { expect, test } from 'vitest';
import { planOf, refusalOf } from '../../../support/commands/call-command.ts';
import { zfsOf, zfsSnapshot } from '../../../support/commands/fake-nodes.ts';
import { nodesWithReplicas, openWithReplica, SEEN, volume, withOvh3Off } from './replicated-guests.ts';

const given = { vmid: '200', seen: 'its power light is dark' };

test('recover needs no replica for a guest on shared storage, and loses nothing', async () => {
  const nodes = nodesWithReplicas({ scsi0: 'backups:200/vm-200-disk-0.qcow2,size=32G' });
  const { observations } = await planOf('vm recover', given, { ...withOvh3Off(), jobs: [] }, { nodes });
  expect(observations.map(({ value }) => value)).toContain('on shared storage, nothing is missing');
});

test('the plan tells apart disks of one name on two storages, and copies of different times', async () => {
  const two = (...datasets: readonly (readonly [string, number])[]) => ({
    ...nodesWithReplicas({ scsi1: `tank:${volume},size=32G` }),
    zfsSnapshots: async () =>
      zfsOf(
        datasets.map(([pool, hours]) =>
          zfsSnapshot(`__replicate_200-0_${hours}__`, hours, { volume, dataset: `${pool}/${volume}` }),
        ),
        200,
      ),
  });
  const refusal = await refusalOf('vm recover', given, withOvh3Off(), { nodes: two(['rpool/data', 1]) });
  expect(refusal.why).toContain('ovh1 lacks scsi0 or scsi1');
  const plan = async (hours: number) =>
    (await planOf('vm recover', given, withOvh3Off(), { nodes: two(['rpool/data', 1], ['tank', hours]) })).risks;
  expect((await plan(1)).map(({ code }) => code)).not.toContain('uneven-copy');
  expect((await plan(2)).find(({ code }) => code === 'uneven-copy')?.says).toContain('copied at different times');
});

test('the plan takes the newest copy, and warns of a newer one on a node that cannot be asked, or that was not chosen', async () => {
  const says = async (more: Readonly<Record<string, string>>, reached = nodesWithReplicas()) =>
    (await planOf('vm recover', { ...given, ...more }, withOvh3Off(), { nodes: reached })).risks.map(
      (risk) => risk.says,
    );
  expect(await says({})).not.toContainEqual(expect.stringContaining('ewer copy'));
  expect(await says({ target: 'ovh1' })).toContain('ovh4 has a newer copy.');
  const half = { ...nodesWithReplicas(), has: (name: string) => name === 'ovh1' };
  expect(await says({}, half)).toContain('ovh4 may have a newer copy: it cannot be checked now.');
});

test('ct recover is refused without a copy of its disks', async () => {
  const world = await openWithReplica();
  await world.simulator.unplug('ovh4');
  await world.oscar.says(`ct recover 120 ${SEEN}`);
  await world.oscar.reads('No other node has a copy of all its disks', 'lacks rootfs');
});
