import { describe, expect, test } from 'vitest';
import { planOf, refusalOf } from '../../../support/commands/call-command.ts';
import { NOW } from '../../../support/commands/fake-cluster-reader.ts';
import { finishRun, letTimePass } from '../../../support/fakes/small-site.ts';
import { openUntidySite } from '../../../support/fakes/untidy-site.ts';
import { nodesWithReplicas, openWithOvh2Off, openWithReplica, place, SEEN, withOvh3Off } from './replicated-guests.ts';

describe('recover', () => {
  test.each(['unplugged', 'iLO: off', '断电'])('leaves the proof "%s" to the approver', async (seen) => {
    const { intent } = await planOf('vm recover', { vmid: '200', seen }, withOvh3Off(), { nodes: nodesWithReplicas() });
    expect(intent).toMatchObject({ proof: `Alice saw: ${seen}` });
  });

  test.each(['…', '. , .'])('takes "%s" for no proof', async (seen) => {
    const refusal = await refusalOf('vm recover', { vmid: '200', seen }, withOvh3Off(), { nodes: nodesWithReplicas() });
    expect(refusal.why).toContain('Nothing proves that ovh3 is off');
  });

  test('is refused while the failed node still answers', async () => {
    const given = { vmid: '200', seen: 'it is off in the panel' };
    const world = withOvh3Off();
    world.answering = ['ovh3'];
    expect((await refusalOf('vm recover', given, world, { nodes: nodesWithReplicas() })).why).toContain(
      'ovh3 is still running',
    );
    const { next } = await refusalOf('vm recover', given, { ...world, jobs: [] }, { nodes: nodesWithReplicas() });
    expect(next).toContain('only if all its disks are on shared storage: switch ovh3 off');
  });

  test('needs no seen: once HA has fenced the node', async () => {
    const around = { nodes: nodesWithReplicas(), outage: { fencedAt: NOW / 1000 - 600 } };
    const { intent } = await planOf('vm recover', { vmid: '200' }, withOvh3Off(), around);
    expect(intent).toMatchObject({ proof: expect.stringContaining('fenced') });
  });

  test('no longer relies on seen: if the node returned or the guest moved while the request was waiting', async () => {
    const given = { vmid: '200', seen: 'its power light is dark' };
    const previous = await planOf('vm recover', given, withOvh3Off(), { nodes: nodesWithReplicas() });
    const later = { nodes: nodesWithReplicas(), now: NOW + 1_800_000 };
    const same = await planOf('vm recover', given, withOvh3Off(), {
      ...later,
      previous,
      outage: { aliveAt: NOW / 1000 - 60 },
    });
    expect(same.intent).toEqual(previous.intent);
    const back = { ...later, previous, outage: { aliveAt: NOW / 1000 + 600 } };
    expect((await refusalOf('vm recover', given, withOvh3Off(), back)).why).toMatch(
      /^ovh3 was there again at .* after Alice/,
    );
    const other = { ...previous, intent: { ...previous.intent, from: 'ovh2' } };
    expect((await refusalOf('vm recover', given, withOvh3Off(), { ...later, previous: other })).why).toBe(
      'The guest is on ovh3 now, but Alice checked ovh2',
    );
  });
});

test('ct recover is refused without proof that the node is off', async () => {
  const world = await openWithOvh2Off();
  await world.oscar.says('ct recover 104');
  const told = await world.oscar.reads('was not started on another node');
  expect(told).toContain('Nothing proves that ovh2 is off');
  expect(told).toContain('ct recover vmid:104 seen:');
});

test('ct recover is refused while the node is only cut off, whatever somebody saw', async () => {
  const world = await openWithReplica();
  world.simulator.partition(['ovh2'], ['ovh1', 'ovh3', 'ovh4']);
  await world.oscar.says(`ct recover 104 ${SEEN}`);
  expect(await world.oscar.reads('ovh2 is still running')).toContain('it is cut off from the cluster');
  await world.simulator.silence('ovh2');
  world.simulator.nodeProgram('ovh1').answering.add(world.simulator.world.node('ovh2').ip);
  await world.oscar.says(`ct recover 104 ${SEEN}`);
  await world.oscar.reads('ovh2 still answers at');
  expect(place(world)).toEqual({ node: 'ovh2', running: true });
  expect(world.writes()).toEqual([]);
});

test('ct recover is refused while its node is online, for a guest under HA, and without quorum', async () => {
  const world = await openWithReplica();
  await world.oscar.says(`ct recover 104 ${SEEN}`);
  await world.oscar.reads('The guest’s node ovh2 is online');
  await world.simulator.unplug('ovh2');
  await world.oscar.says(`ct recover 103 ${SEEN}`);
  await world.oscar.reads('HA manages this guest, and starts it on another node once ovh2 is fenced');
  await world.simulator.unplug('ovh4');
  await world.oscar.says(`ct recover 104 ${SEEN}`);
  expect(await world.oscar.reads('The cluster has no quorum')).toContain('pvecm expected 1');
});

test('a recovery before the fencing says that a guest may stay down, and the alert offers it once HA has failed', async () => {
  const world = await openUntidySite();
  const { nina, oscar } = world;
  await oscar.says('recovery plan');
  expect(await oscar.reads('second request')).toMatch(/may need a second request: .*107 shop/);

  await world.simulator.unplug('pve2');
  await oscar.says(`recover 100,107 ${SEEN}`);
  await oscar.reads('Approval needed', '107 shop', 'ay stay down');
  await nina.clicks('Approve');
  await finishRun(world);
  expect(await oscar.reads('100 wiki', '107 shop', 'ay stay down')).toMatch(/^⚠️/);

  await letTimePass(world, 4, 0.5);
  await oscar.says('status');
  expect(await oscar.reads('pve2 UNREACHABLE')).toMatch(/^🔴 pve2 UNREACHABLE, 14 guests DOWN.*Down since .*107 shop/s);
  await oscar.says('ha list');
  expect(await oscar.reads('NOT protected')).not.toContain('waiting for');

  await oscar.clicks('Restore 107 from backup');
  await nina.clicks('Approve', '107 shop');
  await finishRun(world);
  expect(world.guest(107)?.running).toBe(true);
}, 200_000);
