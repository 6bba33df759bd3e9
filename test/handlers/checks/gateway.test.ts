import { describe, expect, test } from 'vitest';
import type { NetworkCard } from '../../../src/core/cluster/cluster.ts';
import type { Plan } from '../../../src/core/plans/plan.ts';
import { goldenPlan, planOf } from '../../support/commands/call-command.ts';
import { card, fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { changeGuest } from './danger.ts';

const dangerTexts = ({ risks }: Plan, code: string) =>
  risks.filter((risk) => risk.code === code).map(({ says }) => says);

/** 117 wiki runs on ovh2, and 103 robotoff on ovh1. */
function withWiki(more: Partial<NetworkCard>) {
  const world = fourNodes();
  changeGuest(world, 117, { networks: [card('10.1.0.117/24'), { name: 'eth1', bridge: 'vmbr1', ...more }] });
  return world;
}

describe('a node that is a gateway', () => {
  test('is not said to be spare, however its address is spelled', async () => {
    const world = withWiki({ gateway6: 'FD00:0::0004' });
    world.addresses = { ovh4: ['10.1.0.4', 'fd00::4/64'] };
    const plan = await planOf('node drain', { node: 'ovh4' }, world);
    const needed = 'ovh4 is the gateway (fd00::4) of 117 wiki. Without it, that guest reaches no other network.';
    const { result } = JSON.parse(goldenPlan('node drain', plan).text);
    expect(result.title).toBe('Empty, but still NEEDED: ovh4');
    expect(result.lines).toContain(needed);
    expect(dangerTexts(await planOf('node reboot', { node: 'ovh4' }, world), 'gateway')).toEqual([needed]);
  });

  test('of its own guests is still needed by them once they have moved', async () => {
    const world = withWiki({ gateway: '10.9.0.1' });
    world.addresses = { ovh2: ['10.9.0.1'] };
    expect(dangerTexts(await planOf('node drain', { node: 'ovh2' }, world), 'gateway')[0]).toContain('of 117 wiki');
    expect(dangerTexts(await planOf('ct migrate', { vmid: '117' }, world), 'leaves-gateway')[0]).toContain(
      'leaves ovh2',
    );
    expect(dangerTexts(await planOf('node reboot', { node: 'ovh2', down: 'yes' }, world), 'gateway')).toEqual([]);
  });

  test('is none where each node has that address for its own guests', async () => {
    const world = withWiki({ gateway: '10.9.0.1' });
    world.addresses = Object.fromEntries(world.nodes.map(({ name }) => [name, ['10.9.0.1']]));
    for (const node of ['ovh2', 'ovh4'])
      expect(dangerTexts(await planOf('node drain', { node }, world), 'gateway')).toEqual([]);
    expect(dangerTexts(await planOf('ct migrate', { vmid: '117' }, world), 'leaves-gateway')).toEqual([]);
  });

  test('perhaps, since its addresses cannot be read, says that nobody knows', async () => {
    const world = fourNodes();
    world.broken.nodeAddresses = 'no answer';
    const { observations } = await planOf('node shutdown', { node: 'ovh4' }, world);
    expect(observations.at(-1)?.value).toBe(
      'whether it is the gateway of others, since the addresses of ovh4 cannot be read',
    );
  });
});

test('a guest is the gateway only of those on its own network, and hidden ones are not named', async () => {
  const stop = async (more: Partial<NetworkCard>, sees?: (vmid: number) => boolean) => {
    const world = withWiki({ gateway: '10.9.0.1', ...more });
    changeGuest(world, 103, { networks: [{ name: 'eth0', bridge: 'vmbr1', ip: '10.9.0.1/24' }] });
    return dangerTexts(await planOf('ct stop', { vmid: '103' }, world, { sees }), 'gateway').join();
  };
  expect(await stop({})).toContain('CT 103 robotoff is the gateway (10.9.0.1) of 117 wiki');
  expect(await stop({}, (vmid) => vmid !== 117)).toContain('of guests that you may not see');
  for (const apart of [{ tag: 20 }, { bridge: 'vmbr2' }, { linkDown: true as const }])
    expect(await stop(apart)).toBe('');
});
