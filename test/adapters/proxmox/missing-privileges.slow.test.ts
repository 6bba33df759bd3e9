import { describe, expect, test } from 'vitest';
import { grantPrivilegeLine } from '../../../adapters/proxmox/missing-privileges.ts';
import { DEFAULT_PVE } from '../../../adapters/simulator/index.ts';
import { failureOf } from '../../support/fakes/failures.ts';
import { openCluster } from './simulated-cluster.ts';

describe.each(['8.4', DEFAULT_PVE] as const)('a cluster of %s', (pve) => {
  test('answers an empty list for lack of rights with the right that lacks', async () => {
    const world = await openCluster(pve);
    const view = world.connect({ token: 'nobody@pve!none' }).reader();
    for (const question of [view.guests(), view.replicationJobs()]) {
      const failure = await failureOf(question);
      expect(failure).toMatchObject({ kind: 'no-privilege' });
      expect(failure.next).toContain("pveum role add Bascule-VMAudit --privs 'VM.Audit'");
      expect(failure.next).toContain("--users 'nobody@pve' --tokens 'nobody@pve!none'");
    }
    expect((await failureOf(view.storages('ovh1'))).why).toContain('Datastore.Audit on /storage');
    expect((await failureOf(view.membership())).kind).toBe('no-privilege');
  });

  test('the right to write on one storage is never given on all of them', () => {
    const line = grantPrivilegeLine('/storage/pbs', ['Datastore.AllocateSpace'], 'bascule@pve!watch=x');
    expect(line).toContain('pveum acl modify /storage/pbs ');
  });

  test.each([
    ['bascule@pve!operate', '/vms/103', 'VM.Snapshot.Rollback'],
    ['bascule@pve!watch', '/vms', 'VM.Backup'],
    ['bascule@pve!watch', '/storage/local-zfs', 'Datastore.AllocateSpace'],
  ])('the line that gives %s what it lacks on %s takes nothing away', async (token, path, privilege) => {
    let world = await openCluster(pve);
    const held = async (): Promise<ReadonlySet<string>> => {
      const all = await world.connect({ token }).reader().permissions();
      return all.get(path) ?? all.get(path.replace(/\/[^/]+$/, '')) ?? new Set();
    };
    const before = await held();
    const line = grantPrivilegeLine(path, [privilege], token, await world.connect({ token }).reader().permissions());
    const [, id = '', privs = '', at = ''] =
      /role add (\S+) --privs '(.+?)' && pveum acl modify (\S+)/.exec(line) ?? [];
    world = await openCluster(pve, (spec) => ({
      ...spec,
      roles: [...(spec.roles ?? []), { id, privs: privs.split(',') }],
      acl: [...(spec.acl ?? []), ...['bascule@pve', token].map((ugid) => ({ path: at, role: id, ugid }))],
    }));
    const after = await held();
    const kind = privilege.split('.', 1)[0]!;
    expect([...after]).toContain(privilege);
    expect([...before].filter((one) => one.startsWith(kind) && !after.has(one))).toEqual([]);
  });

  test('the line in a refusal of Proxmox repeats what the token has on guests from /', async () => {
    const world = await openCluster(pve);
    const { writer, reader } = world.connect({ token: 'bascule@pve!watch' });
    const { node } = (await reader().guests()).find(({ vmid }) => vmid === 103)!;
    const ofGuests = [...((await reader().permissions()).get('/') ?? [])].filter((one) => one.startsWith('VM.'));
    const { next } = await failureOf(
      writer.send({ method: 'POST', path: `/nodes/${node}/lxc/103/status/stop`, params: {} }),
    );
    expect(next).toContain(`--privs '${[...ofGuests, 'VM.PowerMgmt'].sort().join(',')}'`);
  });
});
