import { expect, test } from 'vitest';
import { fourNodes, job } from '../../../support/commands/fake-cluster-reader.ts';
import { places, possible, risks, why } from './judged-targets.ts';

test('a running VM that sees the processor as it is goes only where there is the same', async () => {
  const world = fourNodes();
  world.processors = { ovh3: 'Xeon E-2386G', ovh1: 'Xeon E-2386G', ovh2: 'EPYC 4344P' };
  const all = await places(200, { cpuType: 'host' }, world);
  expect(possible(all)).toEqual(['ovh1', 'ovh4']);
  expect(why(all, 'ovh2')).toEqual([
    'The VM’s CPU type is "host", and ovh2 has another processor (EPYC 4344P, not Xeon E-2386G), so the running VM may crash there',
  ]);
  expect(risks(all, 'ovh4')).toEqual([
    'The VM’s CPU type is "host". If ovh4 has another processor than ovh3, the VM may crash.',
  ]);
  expect(possible(await places(200, { cpuType: 'host', status: 'stopped' }, world))).toHaveLength(3);
});

test('a running VM that is replicated goes only to its replica, a stopped one anywhere', async () => {
  const world = fourNodes();
  world.jobs.push(job('200-0', 'ovh3', 'ovh4'));
  world.states.push({ ...world.states[0]!, id: '200-0', guest: 200, source: 'ovh3', target: 'ovh4' });
  const all = await places(200, {}, world);
  expect(possible(all)).toEqual(['ovh4']);
  expect(all.find(({ node }) => node === 'ovh1')!.against[0]).toMatchObject({
    why: 'While the guest runs, it can move only to its replica on ovh4',
    next: ['replicate it first: ', { says: '{root}replication add vmid:200 target:ovh1' }],
  });
  expect(possible(await places(200, { status: 'stopped' }, world))).toHaveLength(3);
});
