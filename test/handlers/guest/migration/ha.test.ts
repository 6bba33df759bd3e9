import { describe, expect, test } from 'vitest';
import { readMigrationFacts } from '../../../../handlers/guest/migration/read-facts.ts';
import { migrationTargets } from '../../../../handlers/guest/migration/targets.ts';
import { planContext } from '../../../support/commands/call-command.ts';
import { anywhere, fakeView, fourNodes } from '../../../support/commands/fake-cluster-reader.ts';
import { places, possible, risks, why } from './judged-targets.ts';

describe('where HA lets a guest go', () => {
  const under = (more: Partial<ReturnType<typeof anywhere>> = {}) => {
    const world = fourNodes();
    world.services = [{ sid: 'ct:103', node: 'ovh1', crmState: 'started', state: 'started', requested: 'started' }];
    world.homes = [{ ...anywhere('ct:103'), rule: 'home', nodes: [node('ovh1', 1), node('ovh3', 1)], ...more }];
    return world;
  };
  const node = (name: string, priority: number) => ({ name, priority });

  test('only to nodes of a strict rule, since HA would carry it back', async () => {
    const all = await places(103, {}, under({ strict: true }));
    expect(possible(all)).toEqual(['ovh3']);
    expect(why(all, 'ovh2')).toEqual([
      'HA rule home allows only ovh1 and ovh3: HA would move the guest back, interrupting it twice',
    ]);
  });

  test('not away from the node that HA prefers, unless failback is off or that node is down', async () => {
    const prefers = { nodes: [node('ovh1', 2), node('ovh3', 1)] };
    expect(why(await places(103, {}, under(prefers)), 'ovh3')).toEqual([
      'HA rule home prefers ovh1: HA would move the guest back there at once, interrupting it twice',
    ]);
    expect(possible(await places(103, {}, under({ ...prefers, failback: false })))).toHaveLength(3);
    const world = under({ nodes: [node('ovh4', 2)] });
    world.nodes[3] = { ...world.nodes[3]!, hastate: 'maintenance' };
    const all = await places(103, {}, world);
    expect(possible(all)).toEqual(['ovh3', 'ovh2']);
    expect(why(all, 'ovh4')).toEqual(['HA starts nothing on ovh4 now (state "maintenance")']);
    expect(risks(all, 'ovh2')).toEqual(['When ovh4 is back, HA moves the guest there again.']);
  });

  test('not beside a guest that a rule keeps apart; another that belongs to it comes along', async () => {
    const world = under({ rule: undefined, nodes: [], apart: ['ct:117'], together: ['vm:200'] });
    world.services.push({ sid: 'ct:117', node: 'ovh2' }, { sid: 'vm:200', node: 'ovh1' });
    const all = await places(103, {}, world);
    expect(why(all, 'ovh2')).toEqual(['An HA rule keeps it apart from ct:117, which is on ovh2']);
    expect(risks(all, 'ovh3')).toEqual(['HA moves vm:200 along with this guest.']);
  });

  test('a guest that the asker may not see counts, and is not named', async () => {
    const world = under({ rule: undefined, nodes: [], apart: ['ct:117'] });
    world.services.push({ sid: 'ct:117', node: 'ovh2' });
    const view = fakeView(world);
    const guest = await view.guestDetail(await view.findGuest('103'));
    const reader = fakeView(world, (vmid) => vmid === 103);
    const all = migrationTargets(guest, await readMigrationFacts(guest, { ...planContext(world), reader }));
    expect(why(all, 'ovh2')).toEqual(['An HA rule keeps it apart from another guest, which is on ovh2']);
  });

  test('nowhere after HA gave up on it; a guest that HA ignores goes where it can', async () => {
    const world = under({ strict: true });
    const [service] = world.services;
    world.services = [{ ...service!, crmState: 'error' }];
    expect(why(await places(103, {}, world), 'ovh3')).toEqual([
      'HA gave up on the guest (state "error") and ignores every command',
    ]);
    world.services = [{ ...service!, requested: 'ignored' }];
    expect(possible(await places(103, {}, world))).toHaveLength(3);
  });
});
