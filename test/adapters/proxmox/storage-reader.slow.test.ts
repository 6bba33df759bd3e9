import { describe, expect, test } from 'vitest';
import { DEFAULT_PVE } from '../../../adapters/simulator/index.ts';
import { failureOf } from '../../support/fakes/failures.ts';
import { openCluster } from './simulated-cluster.ts';

describe.each(['8.4', DEFAULT_PVE] as const)('a cluster of %s', (pve) => {
  test('tells storages with what is free, templates newest first, and bridges', async () => {
    const world = await openCluster(pve);
    const view = world.connect().reader();
    const storages = await view.storages('ovh1');
    expect(storages.map(({ id, type }) => [id, type])).toEqual([
      ['backups', 'nfs'],
      ['local', 'dir'],
      ['local-zfs', 'zfspool'],
    ]);
    expect(storages.every(({ active, free, total }) => active && free! > 0 && total! > free!)).toBe(true);
    expect((await view.templates('ovh1')).found.map(({ name }) => name)).toEqual([
      'debian-13-standard_13.1-2_amd64',
      'debian-12-standard_12.12-1_amd64',
    ]);
    expect(await view.bridges('ovh1')).toEqual(['vmbr0']);
  });

  test('does not say "no templates" to a token that may only fill the storage', async () => {
    const world = await openCluster(pve, (spec) => ({
      ...spec,
      roles: [...(spec.roles ?? []), { id: 'Filler', privs: ['Datastore.AllocateSpace'] }],
      tokens: [...(spec.tokens ?? []), { id: 'nobody@pve!filler', privsep: false }],
      acl: [...(spec.acl ?? []), { path: '/storage', role: 'Filler', ugid: 'nobody@pve' }],
    }));
    const view = world.connect({ token: 'nobody@pve!filler' }).reader();
    expect(await view.storages('ovh1')).not.toHaveLength(0);
    expect(await failureOf(view.templates('ovh1'))).toMatchObject({ kind: 'no-privilege' });
  });
});
