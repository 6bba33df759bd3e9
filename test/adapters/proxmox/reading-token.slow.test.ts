import { describe, expect, test } from 'vitest';
import { pveSetupScript } from '../../../adapters/proxmox/setup-block.ts';
import { pveSetupText } from '../../../adapters/proxmox/setup-text.ts';
import { demoWorld } from '../../../adapters/simulator/cluster/demo-world.ts';
import { apiVersionOf } from '../../../adapters/simulator/cluster/versions.ts';
import { DEFAULT_PVE, simulatorRoutes } from '../../../adapters/simulator/index.ts';
import { facts, factsAreHere } from '../../support/fakes/proxmox-api-description.ts';
import { openTestClient } from '../../support/fakes/simulator-client.ts';

/** The token of `init` and `setup pve` only reads, also where its user has every right from earlier runs. */

const TOKEN = 'bascule@pve!watch-2';
const setup = { cluster: 'off', url: 'http://x', hasSecret: true, reachable: true, replicates: false, changes: [] };

function grantsOfBlock(pve: string) {
  const lines = [...pveSetupScript([]).matchAll(/\blook (\/\S*) (\w+) ([\w.,]+)/g)];
  const grants = lines.map(([, path = '', role = '', list = '']) => ({ path, role, privs: list.split(',') }));
  return grants.filter(({ role }) => pve !== '8.4' || role !== 'BasculeAgents');
}

test('setup pve gives the same rights as the block of init, and wider ones only when asked', () => {
  const privilegesIn = (text: string) => [...text.matchAll(/^pveum role add \w+ --privs '(.+)'/gm)].map(([, p]) => p);
  const inBlock = grantsOfBlock(DEFAULT_PVE).map(({ privs }) => privs.join());
  expect(privilegesIn(pveSetupText({ ...setup, major: 9 }))).toEqual(inBlock);
  const wide = pveSetupText({ ...setup, major: 9, backupRights: true });
  expect(privilegesIn(wide).join()).toMatch(/VM\.Backup.*Datastore\.AllocateSpace/);
  expect(wide).toContain('can then make backups, delete any backup');
});

test('the wider rights on a storage do not keep the token for changes from downloading templates to it', () => {
  const privileges = [{ path: '/storage', privileges: ['Datastore.AllocateTemplate'] }] as const;
  const both = { ...setup, major: 9, changes: [{ name: 'ct create', privileges }] };
  expect(pveSetupText({ ...both, backupRights: true })).toContain(
    "pveum acl modify /storage/NAS --roles BasculeStorage --users 'bascule@pve' --tokens 'bascule@pve!operate'",
  );
  expect(pveSetupText(both)).not.toContain('/storage/NAS');
});

const BACKUP = 'backups:backup/vzdump-lxc-103-2027_01_12-02_30_00.tar.zst';
const TEMPLATE = 'local:vztmpl/debian-13-standard_13.1-2_amd64.tar.zst';
/** Some calls check rights only after their parameters, so these must be right. */
const PARAMETERS: Readonly<Record<string, Record<string, string | number>>> = {
  'POST /nodes/{node}/lxc': { vmid: 130, ostemplate: TEMPLATE, storage: 'local-zfs' },
  'POST /nodes/{node}/qemu': { vmid: 130, archive: BACKUP },
  'POST /nodes/{node}/vzdump': { vmid: 103, storage: 'backups' },
  'POST /cluster/replication': { id: '103-5', target: 'ovh4', type: 'local' },
};

describe.each(['8.4', DEFAULT_PVE] as const)('on PVE %s', (pve) => {
  test('every changing call of the simulator refuses it', async () => {
    const demo = demoWorld(pve);
    const grants = grantsOfBlock(pve);
    const world = {
      ...demo,
      roles: [...(demo.roles ?? []), ...grants.map(({ role, privs }) => ({ id: role, privs }))],
      tokens: [...(demo.tokens ?? []), { id: TOKEN }],
      acl: [
        ...(demo.acl ?? []),
        ...grants.flatMap(({ path, role }) => ['bascule@pve', TOKEN].map((ugid) => ({ path, role, ugid }))),
      ],
    };
    const client = await openTestClient({ pve, world });
    const { simulator } = client;
    const volume = { volid: BACKUP, storage: 'backups', vmid: 103, format: 'tar.zst', size: 1, used: 1, ctime: 1 };
    simulator.world.volumes.push({ ...volume, content: 'backup' });
    const started = await client.call('POST', '/nodes/ovh2/lxc/103/snapshot', { snapname: 'before' });
    await client.ended(started.data);
    const effectsBefore = simulator.effects.all.length;

    // These two are POSTs that change nothing, and Proxmox VE 9.2 answers them for the reading token.
    const changing = simulatorRoutes().filter(
      ({ method, path, only = pve }) =>
        method !== 'GET' && only === pve && !/\/agent\/(ping|fsfreeze-status)$/.test(path),
    );
    const notRefused: string[] = [];
    for (const { method, path } of changing) {
      const vmid = path.includes('/qemu/') ? 201 : 103;
      const node = simulator.world.guest(vmid)!.node;
      const values = { node, vmid, storage: 'backups', volume: BACKUP, upid: started.data, id: '103-0' };
      const filled = path.replace(/\{(\w+)\}/g, (_, name) => encodeURIComponent(Reflect.get(values, name) ?? 'before'));
      const answer = await client.call(method, filled, PARAMETERS[`${method} ${path}`], { token: TOKEN });
      if (answer.status !== 403) notRefused.push(`${method} ${path}: ${answer.status} ${answer.reason}`);
    }
    expect(changing.length).toBeGreaterThan(40);
    expect(notRefused).toEqual([]);
    expect(simulator.effects.all).toHaveLength(effectsBefore);
    expect((await client.call('GET', '/cluster/resources', undefined, { token: TOKEN })).data).not.toEqual([]);
  });

  test.skipIf(!factsAreHere)('no changing call that Proxmox describes with a check lets it through', () => {
    const grants = grantsOfBlock(pve);
    // A role on a lower path replaces those above it.
    const heldOn = (path: string) => grants.findLast((grant) => path.startsWith(grant.path))?.privs ?? [];
    const mayPass = ([kind, ...rest]: unknown[]): boolean => {
      if (kind === 'and') return (rest as unknown[][]).every(mayPass);
      if (kind === 'or') return (rest as unknown[][]).some(mayPass);
      // The checks on users want User.Modify, or the user itself, which its token is not (pve-access-control, source).
      if (kind !== 'perm') return false;
      const [path, wanted] = rest as [string, string[]];
      const isHeld = (privilege: string) => heldOn(path).includes(privilege);
      return rest.includes('any') ? wanted.some(isHeld) : wanted.every(isHeld);
    };
    const passing = Object.entries(facts(apiVersionOf(pve)).paths).flatMap(([path, methods]) =>
      Object.entries(methods).flatMap(([method, described]) => {
        const check = (described as { permissions?: { check?: unknown[] } }).permissions?.check;
        return method !== 'GET' && described.allowtoken && check && mayPass(check) ? `${method} ${path}` : [];
      }),
    );
    // These two are sent by POST, and only ask the guest agent.
    expect(passing.filter((call) => !/\/agent\/(ping|fsfreeze-status)$/.test(call))).toEqual([]);
  });
});
