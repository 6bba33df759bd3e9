import { describe, expect, test } from 'vitest';
import { planOf, refusalOf } from '../../../support/commands/call-command.ts';
import { fourNodes, GIB, job } from '../../../support/commands/fake-cluster-reader.ts';

describe('a plan to move', () => {
  test('keeps the node that was approved while that can still take it', async () => {
    const world = fourNodes();
    const previous = await planOf('ct migrate', { vmid: '110' }, world);
    expect(previous.intent).toMatchObject({ to: 'ovh2' });
    world.nodes[1] = { ...world.nodes[1]!, memoryUsed: 60 * GIB };
    expect((await planOf('ct migrate', { vmid: '110' }, world)).intent).toMatchObject({ to: 'ovh3' });
    expect((await planOf('ct migrate', { vmid: '110' }, world, { previous })).intent).toMatchObject({ to: 'ovh2' });
  });

  test('says what becomes of a replication that goes elsewhere', async () => {
    const plan = await planOf('ct migrate', { vmid: '103', target: 'ovh4' }, fourNodes());
    expect(plan.observations).toContainEqual({ label: 'Replication', value: '103-0 keeps copying to ovh3' });
  });
});

describe('moving is refused', () => {
  const refusal = (
    options: Record<string, string>,
    change: (world: ReturnType<typeof fourNodes>) => void = () => {},
  ) => {
    const world = fourNodes();
    change(world);
    return refusalOf(options['vmid'] === '200' ? 'vm migrate' : 'ct migrate', options, world);
  };

  test('to the node where it is, and to one that is not there', async () => {
    expect(await refusal({ vmid: '103', target: 'OVH1' })).toMatchObject({
      // As bad input, this would leave the button that moves the guest home on its alert.
      kind: 'conflict',
      what: 'CT 103 robotoff was not moved',
      why: 'The guest is on ovh1 already',
      next: 'choose target:ovh3 or target:ovh2 or target:ovh4',
    });
    expect((await refusal({ vmid: '103', target: 'ovh9' })).why).toBe('There is no node ovh9 here');
  });

  test('to a node that cannot take it, with those that can', async () => {
    const { why, next } = await refusal({ vmid: '103', target: 'ovh2' }, (world) => {
      world.nodes[1] = { ...world.nodes[1]!, online: false };
    });
    expect(why).toBe('ovh2 is offline');
    expect(next).toBe('choose target:ovh3 or target:ovh4, or wait until it is back');
  });

  test('when no node can take it, with the reason of each', async () => {
    const { why } = await refusal({ vmid: '110' }, (world) => {
      for (const name of ['ovh2', 'ovh3', 'ovh4']) world.storages[name] = [];
    });
    expect(why).toBe(
      'No node can take the guest:\novh2 has no storage local-zfs, where its rootfs is; the same on ovh3, ovh4',
    );
  });

  test('while it is locked, or copied for the first time', async () => {
    expect((await refusal({ vmid: '103' }, (world) => Object.assign(world.guests[0]!, { lock: 'backup' }))).why).toBe(
      'The guest is locked (backup)',
    );
    const copying =
      (lastSync: number, ranFor = 0) =>
      (world: ReturnType<typeof fourNodes>) => {
        world.states = [{ ...world.states[0]!, running: true, lastSync, lastTry: world.states[0]!.lastTry - ranFor }];
      };
    expect((await refusal({ vmid: '103' }, copying(0))).why).toContain(
      'The guest is being replicated to ovh3 right now',
    );
    expect((await refusal({ vmid: '103' }, copying(1, 3600))).why).toContain('being replicated');
    await expect(refusal({ vmid: '103' }, copying(1))).rejects.toThrow('should have been refused');
  });

  test('of a running VM that is replicated elsewhere, with both ways out', async () => {
    const { next } = await refusal({ vmid: '200', target: 'ovh1' }, (world) => {
      world.jobs.push(job('200-0', 'ovh3', 'ovh4'));
      world.states.push({ ...world.states[0]!, id: '200-0', guest: 200, source: 'ovh3', target: 'ovh4' });
    });
    expect(next).toBe('choose target:ovh4, or replicate it first: {root}replication add vmid:200 target:ovh1');
  });
});
