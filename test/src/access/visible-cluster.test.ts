import { describe, expect, test } from 'vitest';
import { visibleClusterOf } from '../../../src/access/visible-cluster.ts';
import type { ClusterReader } from '../../../src/core/cluster/cluster.ts';
import { Failed } from '../../../src/core/failure.ts';
import { backup, fakeView, fourNodes } from '../../support/commands/fake-cluster-reader.ts';

describe('a node that somebody may not see', () => {
  const asked: string[] = [];
  const look = async (name: string) => {
    asked.push(name);
    return [];
  };
  const view = {
    name: 'off',
    nodes: async () => [
      { name: 'ovh1', online: true },
      { name: 'secret', online: true },
    ],
    node: async (name: string) => {
      throw new Error(`the nodes are ovh1, secret, not ${name}`);
    },
    storages: look,
    templates: look,
    bridges: look,
  } as unknown as ClusterReader;
  const scoped = visibleClusterOf(
    view,
    () => true,
    (node) => node !== 'secret',
  );

  test.each(['secret', 'SECRET', ' secret ', 'nothing'])('%j is not there, however it is written', async (name) => {
    for (const ask of [scoped.node, scoped.storages, scoped.templates, scoped.bridges]) {
      const error = await ask(name).catch((thrown: unknown) => thrown);
      expect(error).toBeInstanceOf(Failed);
      expect((error as Failed).failure.kind).toBe('not-found');
      expect(JSON.stringify((error as Failed).failure).replaceAll(name, '')).not.toContain('secret');
    }
    expect(asked).toEqual([]);
  });

  test('the others are found in any case', async () => {
    await scoped.storages('OVH1');
    expect(asked).toEqual(['ovh1']);
  });
});

describe('a guest that somebody may not see', () => {
  const VMIDS = [103, 110];
  const SIDS = ['ct:103', 'ct:110'];
  const forEach =
    (more: (vmid: number) => object = () => ({})) =>
    async () =>
      VMIDS.map((vmid) => ({ vmid, ...more(vmid) }));
  const jobs = forEach((guest) => ({ guest }));
  const reader = {
    nodes: async () => [{ name: 'ovh1', online: true }],
    guests: forEach(() => ({ type: 'lxc' })),
    guestTemplates: async () => [],
    contents: forEach(),
    storedBackups: forEach(),
    knownBackups: async () => ({ backups: await forEach()() }),
    runningBackups: forEach(),
    vmidsWithInterfacesOn: async () => VMIDS,
    replicationJobs: jobs,
    replicationState: jobs,
    replicationLog: async (_node: string, id: string) => [id],
    haServices: async () => SIDS.map((sid) => ({ sid })),
    haPlacements: async () => SIDS.map((sid) => ({ sid, together: SIDS, apart: SIDS })),
    haSetup: async () => ({ rules: [{ guests: SIDS }] }),
    haMaintenanceOrigins: async () => new Map(SIDS.map((sid) => [sid, 'ovh1'])),
    backupJobs: async () => [{ vmids: VMIDS, exclude: VMIDS }],
    ...Object.fromEntries(
      ['guestDetail', 'backups', 'backupGuest', 'backupFiles'].map((read) => [read, async () => 'read']),
    ),
  } as unknown as ClusterReader;
  const scoped = visibleClusterOf(
    reader,
    ({ vmid }) => vmid === 103,
    () => true,
  );

  test.each<[string, () => unknown]>([
    ['the contents of a storage', () => scoped.contents('ovh1', 'local')],
    ['stored backups', () => scoped.storedBackups('ovh1', 'pbs')],
    ['remembered backups', () => scoped.knownBackups?.('ovh1', 'pbs' as never)],
    ['running backups', () => scoped.runningBackups('ovh1')],
    ['backup jobs', () => scoped.backupJobs()],
    ['interfaces', () => scoped.vmidsWithInterfacesOn('ovh1')],
    ['replication jobs', () => scoped.replicationJobs()],
    ['replication states', () => scoped.replicationState('ovh1')],
    ['replication logs', () => Promise.all(VMIDS.map((vmid) => scoped.replicationLog('ovh1', `${vmid}-0`)))],
    ['HA services', () => scoped.haServices()],
    ['HA placements', () => scoped.haPlacements()],
    ['HA rules', () => scoped.haSetup()],
    ['guests that wait for the end of maintenance', async () => [...(await scoped.haMaintenanceOrigins())]],
  ])('is not among %s', async (_, read) => {
    expect(new Set(JSON.stringify(await read()).match(/\d{3}/g))).toEqual(new Set(['103']));
  });

  test.each<[string, (vmid: number) => Promise<unknown>]>([
    ['its settings', (vmid) => scoped.guestDetail({ vmid } as never)],
    ['its backups', (vmid) => scoped.backups({ vmid } as never)],
    ['the settings in its archive', (vmid) => scoped.backupGuest('ovh1', `nas:backup/vzdump-lxc-${vmid}-1.tar`)],
    ['the files in its backup', (vmid) => scoped.backupFiles('ovh1', 'pbs', `pbs:backup/ct/${vmid}/1`, '/')],
  ])('does not show %s', async (_, read) => {
    expect(await read(103)).toBe('read');
    await expect(read(110)).rejects.toMatchObject({ failure: { kind: 'not-found' } });
  });
});

describe('guests that only backups have', () => {
  const world = { ...fourNodes(), backups: [backup(130, 1), backup(131, 1)], twins: [{ cluster: 'spare' } as never] };
  const viewOf = (guests = world.guests) =>
    visibleClusterOf(
      fakeView({ ...world, guests }) as unknown as ClusterReader,
      () => true,
      () => true,
      ({ vmid }) => vmid !== 131,
    );

  test('are listed only in an empty cluster, and without the hidden ones', async () => {
    expect((await viewOf([]).guestsLeftInBackups()).guests).toMatchObject([{ vmid: 130 }]);
    expect((await viewOf().guestsLeftInBackups()).guests).toEqual([]);
  });

  test('are the only ones whose twins a person is told of', async () => {
    const view = viewOf();
    for (const wanted of ['130', '131']) await view.findDestroyedGuest(wanted, undefined, undefined);
    const twins = await Promise.all([130, 131, 103].map((vmid) => view.twinsOf?.({ vmid } as never)));
    expect(twins).toEqual([world.twins, [], []]);
  });
});
