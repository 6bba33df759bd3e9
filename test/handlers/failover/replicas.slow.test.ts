import { expect, test } from 'vitest';
import { planOf, refusalOf } from '../../support/commands/call-command.ts';
import { zfsOf, zfsSnapshot } from '../../support/commands/fake-nodes.ts';
import { nodesWithReplicas, volume, withOvh3Off } from './replicated-guests.ts';

test('the plan tells apart disks of one name on two storages, and copies of different times', async () => {
  const given = { vmid: '200', seen: 'its power light is dark' };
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
