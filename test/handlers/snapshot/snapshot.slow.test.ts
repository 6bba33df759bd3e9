import { describe, expect, test } from 'vitest';
import { OPS, PEOPLE } from '../../support/fakes/bot-world.ts';
import { endOf } from '../../support/fakes/request-end.ts';
import { PVE_VERSIONS } from '../../support/setup/extent.ts';
import { sitePolicy } from '../site-policy.ts';
import {
  addSnapshot,
  approved,
  BACK,
  DELETE,
  MAKE,
  makes,
  names,
  openWithRollback,
  openWithSnapshot,
} from './snapshot-world.ts';

const START = 'POST /nodes/ovh4/lxc/120/status/start';

describe.each(PVE_VERSIONS)('on PVE %s', (pve) => {
  test('made by confirmation, listed, gone back to with another’s approval, and deleted', async () => {
    const world = await openWithRollback({ pve });
    await makes(world, 'snapshot create vmid:120 snapshot:before notes:"before v2"');
    expect((await endOf(world, 'snapshot create')).state).toBe('done');
    await world.oscar.reads('Snapshot created: before of CT 120 staging');
    const made = await world.request('snapshot create');
    expect(world.guest(120)!.snapshots[0]).toMatchObject({ description: `before v2\nbascule:${made.id} by oscar\n` });

    await world.vera.says('snapshot list staging');
    await world.vera.reads(
      '1 snapshot: CT 120 staging',
      'before',
      'bascule',
      'before v2',
      'With SSH access to the node',
    );

    world.guest(120)!.config['memory'] = 4096;
    await world.alice.says('snapshot rollback 120 before');
    await world.alice.seesRequest(
      'roll CT 120 staging on ovh4 back',
      'will be lost. This cannot be undone.',
      'stopped by force first',
    );
    await world.oscar.clicks('Approve', 'roll CT 120');
    await world.alice.confirms('120');
    expect((await endOf(world, 'snapshot rollback')).state).toBe('done');
    await world.alice.reads('CT 120 staging is back at snapshot before', 'staging is running');
    expect(world.guest(120)).toMatchObject({ running: true, parent: 'before' });
    expect(world.guest(120)!.config['memory']).not.toBe(4096);

    await approved(world, 'snapshot delete 120 before', 'delete snapshot before');
    expect((await endOf(world, 'snapshot delete')).state).toBe('done');
    expect(names(world, 120)).toEqual([]);
    expect(world.writes()).toEqual([MAKE, BACK, START, DELETE]);
    expect(world.simulator.requests.filter(({ status, method }) => method !== 'GET' && (status ?? 0) >= 400)).toEqual(
      [],
    );
    await world.vera.says('snapshot list 120');
    await world.vera.reads('No snapshots: CT 120 staging');
  });

  test('a VM likewise; rolled back with start:no it stays stopped', async () => {
    const world = await openWithRollback({ pve });
    await makes(world, 'snapshot create docker-staging v2');
    expect((await endOf(world, 'snapshot create')).state).toBe('done');
    await approved(world, 'snapshot rollback 200 v2 start:no', 'roll VM 200');
    expect((await endOf(world, 'snapshot rollback')).state).toBe('done');
    await world.alice.reads('VM 200 docker-staging is back at snapshot v2', 'docker-staging is stopped');
    expect(world.guest(200)!.running).toBe(false);
    await approved(world, 'snapshot delete 200 v2', 'delete snapshot v2');
    expect((await endOf(world, 'snapshot delete')).state).toBe('done');
    expect(names(world, 200)).toEqual([]);
  });
});

test('who may not see the guest learns nothing of its snapshots', async () => {
  const world = await openWithSnapshot();
  await world.mallory.says('snapshot list 120');
  await world.mallory.reads('snapshot.list');
  expect(world.mallory.sees().join('\n')).not.toContain('before');
});

test('a guest that policy hides shows no snapshots, neither in answers nor while typing', async () => {
  const rule = `@id("house.dev") forbid (principal, action == Action::"guest.see", resource is Guest)
when { resource.tags.contains("dev") } unless { principal in Role::"admin" };`;
  const world = await openWithRollback({ config: sitePolicy(rule) });
  addSnapshot(world, 120, 'secretname', 5);
  for (const line of ['snapshot list 120', 'snapshot delete 120 secretname']) {
    const before = world.oscar.sees().length;
    await world.oscar.says(line);
    await world.slack.waitFor(() => world.oscar.sees().length > before, 'an answer');
    await world.oscar.reads('No guest with the number 120 was found');
  }
  const asked = { command: 'snapshot delete', option: 'snapshot', typed: '', options: { vmid: '120' }, limit: 9 };
  const place = { platform: 'slack', channel: OPS } as const;
  const complete = (id: string) =>
    world.bot.receiver.complete({ ...asked, place, actor: { platform: 'slack', id, name: id } });
  expect(await complete(PEOPLE.oscar.slack)).toEqual([]);
  expect(await complete(PEOPLE.alice.slack)).toEqual([{ label: 'secretname', value: 'secretname' }]);
});

test('names complete from the guest that was named before', async () => {
  const world = await openWithSnapshot();
  addSnapshot(world, 120, 'later', 4);
  const values = async (options: Record<string, string>) => {
    const actor = { platform: 'slack', id: PEOPLE.alice.slack, name: 'alice' } as const;
    const place = { platform: 'slack', channel: OPS } as const;
    const asked = { command: 'snapshot delete', option: 'snapshot', typed: '', limit: 10 };
    return (await world.bot.receiver.complete({ ...asked, options, actor, place })).map(({ value }) => value);
  };
  expect(await values({ vmid: '120' })).toEqual(['later', 'before']);
  expect(await values({})).toEqual([]);
  expect(await values({ vmid: '999' })).toEqual([]);
});
