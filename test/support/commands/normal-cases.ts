import { vmDefaultsSchema } from '../../../src/config/schema-vms.ts';
import type { KeptRecords } from '../../../src/core/store/kept-records.ts';
import { type Around, defaults, planOf } from './call-command.ts';
import {
  access,
  accessGranted,
  type FakeAccess,
  grantEntry,
  granted,
  around as inside,
  linkEntry,
} from './fake-access.ts';
import { backup, type FakeWorld, fourNodes, job, NOW, snapshot } from './fake-cluster-reader.ts';
import { filesOn, fileVersion, restoredBefore } from './fake-files.ts';
import { fakeGrant, handKey, handUser, NEW_KEY, OLD_KEY, withGrants } from './fake-grants.ts';
import { fakeNodes, nodesAllowing } from './fake-nodes.ts';
import { allowReboots, nodesWithUpdates } from './fake-updates.ts';
import { createTask, killed } from './killed-create.ts';
import { copiedAt } from './replication-times.ts';

const scheduled = [
  snapshot('bascule-hourly-20261113T2007', 41, { description: 'scheduled hourly\nbascule:r-0' }),
  snapshot('bascule-hourly-20261114T2007', 17, { description: 'scheduled hourly\nbascule:r-1' }),
];
const ending = snapshot('prepatch', 2, {
  description: 'v2\nBascule: to be deleted after 20261117T120000Z\nbascule:r-2 by alice',
});
const older = fileVersion('autodaily261114020001', 36, 'timeout 60;\n');
const file = { vmid: '103', path: '/etc/nginx/nginx.conf', from: older.from, overwrite: 'yes' };
const nodes = filesOn({ versions: { ovh1: [fileVersion('live', 0, 'timeout 1;\n'), older] } });
const restored = restoredBefore(await planOf('file restore', file, fourNodes(), { nodes }));
const jump = { node: 'ovh1', account: 'bascule-jump', address: '10.1.0.103' };
const leased = fakeGrant(103, { sudo: true, jump, until: '20261116T080000Z' });
const drifted = withGrants([leased, fakeGrant(110, { adopted: true })], [NEW_KEY]);
const byHand = handUser('alice', [handKey(OLD_KEY, 'alice@laptop'), handKey(NEW_KEY, "a friend's")]);
const lostPhone = { person: 'alice', id: '7f1c', at: NOW - 90 * 86_400_000, by: 'bascule' };
/** Alice in a container that runs and in one that does not, linked in the book. */
function leaver(): FakeAccess {
  const there = accessGranted();
  const stopped = granted({ vmid: 110, guest: 'metabase', identity: 'BC:24:11:00:01:10' });
  there.kept.push(grantEntry(stopped), linkEntry('alice', 'Alice-Hub', 7));
  return there;
}
/** A silence for good, as the book has it. */
const silences: KeptRecords = (() => {
  const value = { id: 's7f3k2', cluster: 'off', vmid: 117, kind: 'backup-not-covered', reason: 'scratch', by: 'oscar' };
  const entry = { shelf: 'silences', key: 's7f3k2', value, run: 'r-0', at: NOW };
  return { entries: async () => [entry], entry: async (_shelf, key) => (key === entry.key ? entry : undefined) };
})();
/** ovh2 was emptied before. */
const drains: KeptRecords = (() => {
  const entry = { shelf: 'drains', key: 'off/ovh2', value: { cluster: 'off', node: 'ovh2' }, run: 'r-0', at: NOW };
  return {
    entries: async (shelf) => (shelf === 'drains' ? [entry] : []),
    entry: async (shelf) => (shelf === 'drains' ? entry : undefined),
  };
})();

const nodesThatRestart = fakeNodes(['ovh1'], {
  hello: async () => {
    const verbs = ['unit.restart'];
    return { version: '1.7.0', sha256: '', known: verbs, verbs, vmids: [], sudo: false, jump: [] };
  },
  dryRun: async () => ({ would: [] }),
});
const debian = { url: 'https://cloud.example.org/debian-13.qcow2', checksum: 'c0ffee00'.repeat(8) };
const vm = vmDefaultsSchema.parse({ images: { 'debian-13': debian }, keysWithoutEnd: true });
const withImage = { defaults: { ...defaults, vm } };
function allowImages(world: FakeWorld): void {
  const more = ['VM.Config.HWType', 'Sys.AccessNetwork', 'Datastore.AllocateTemplate'];
  world.permissions = { '/': [...world.permissions['/']!, ...more] };
  world.storages['ovh1'] = world.storages['ovh1']!.map((storage) =>
    storage.id === 'local' ? { ...storage, content: [...storage.content, 'import'] } : storage,
  );
}

export const changed = (vmid: number, change: object) => (world: FakeWorld) => {
  world.guests = world.guests.map((guest) => (guest.vmid === vmid ? { ...guest, ...change } : guest));
};
export const withTank = (world: FakeWorld) => {
  for (const [node, storages] of Object.entries(world.storages))
    world.storages[node] = [...storages, { ...storages[0]!, id: 'tank' }];
};
export const withUnusedDisk = changed(103, {
  volumes: ['unused0', 'rootfs'].map((key, n) => {
    return { key, storage: 'local-zfs', volid: `local-zfs:subvol-103-disk-${n}`, size: '8G', replicate: true };
  }),
});

const hanging = { ...createTask(103, 'vzdump'), exit: undefined };
const OLD_BACKUP = 'backups:backup/vzdump-lxc-103-2026_11_14-02_30_00.tar.zst';

/** Each changing command in a normal case: its plan and both cards are golden files. */
export type Normal = readonly [Readonly<Record<string, string>>, (world: FakeWorld) => void, Around?];
export const normal: Readonly<Record<string, Normal>> = {
  'ct create': [{ hostname: 'Newbie', node: 'OVH1', memory: '4G', disk: '20', tags: 'web' }, () => {}],
  'ct destroy': [{ vmid: 'metabase', confirm: '110' }, () => {}],
  'ct start': [{ vmid: '110' }, () => {}],
  'ct shutdown': [{ vmid: 'robotoff' }, () => {}],
  'alert silence': [{ node: 'OVH2', for: '4h', reason: 'new RAM' }, () => {}],
  'alert unsilence': [{ id: 's7f3k2' }, () => {}, { kept: silences }],
  'service restart': [{ vmid: '103', unit: 'nginx.service' }, () => {}, { nodes: nodesThatRestart }],
  'ct stop': [{ vmid: '117' }, () => {}],
  'ct reboot': [{ vmid: '103', timeout: '2m' }, () => {}],
  clone: [{ vmid: '103', hostname: 'trial' }, readyToClone(103, 'name=eth0,bridge=vmbr0,gw=10.1.0.1,ip=10.1.0.103/24')],
  'ct migrate': [{ vmid: '103' }, () => {}],
  'vm migrate': [{ vmid: '200', target: 'OVH1' }, () => {}],
  'node drain': [{ node: 'ovh1', for: '4h' }, () => {}],
  'node return': [{ node: 'ovh2' }, () => {}, { kept: drains }],
  'node reboot': [{ node: 'ovh1', down: 'yes' }, () => {}],
  'node update': [{ node: 'ovh1' }, allowReboots, { nodes: nodesWithUpdates() }],
  'node shutdown': [{ node: 'ovh4' }, () => {}],
  'ct unlock': [
    { vmid: '110' },
    (world) => {
      world.guests[1] = { ...world.guests[1]!, lock: 'create' };
      world.tasks = [createTask(110)];
    },
    killed(110),
  ],
  'vm unlock': [{ vmid: '200' }, changed(200, { lock: 'snapshot' }), { nodes: nodesAllowing('guest.unlock') }],
  'task stop': [{ id: hanging.upid }, (world) => (world.tasks = [hanging]), { nodes: nodesAllowing('task.stop') }],
  'ct unprotect': [{ vmid: '103' }, changed(103, { protection: true })],
  'disk add': [{ vmid: '103', disk: '50', path: '/srv/data' }, changed(103, { protection: true })],
  'disk attach': [{ vmid: '103', instead: 'rootfs' }, withUnusedDisk],
  'disk move': [{ vmid: '103', storage: 'tank' }, withTank],
  'disk remove': [{ vmid: '103' }, withUnusedDisk],
  'vm unprotect': [{ vmid: '200' }, changed(200, { protection: true })],
  'ct protect': [{ vmid: '103' }, changed(103, { protection: false })],
  'vm protect': [{ vmid: '200' }, changed(200, { protection: false })],
  'factor reset': [{ person: '@alice' }, () => {}, { ...inside(access()), factors: { alice: lostPhone } }],
  'file restore': [file, () => {}, { nodes }],
  'file undo': [{ id: 'r-7' }, () => {}, { nodes, records: restored }],
  'vm start': [{ vmid: '200' }, (world) => (world.guests[3] = { ...world.guests[3]!, status: 'stopped' })],
  'vm create': [{ hostname: 'builder', node: 'ovh1', person: '@alice' }, allowImages, inside(access(), withImage)],
  'vm destroy': [{ vmid: '200' }, (world) => (world.guests[3] = { ...world.guests[3]!, status: 'stopped' })],
  'vm rename': [{ vmid: '200', hostname: 'builder' }, () => {}],
  'vm shutdown': [{ vmid: '200' }, () => {}],
  'vm stop': [{ vmid: '200' }, () => {}],
  'vm reboot': [{ vmid: 'win' }, () => {}],
  'snapshot create': [{ vmid: 'robotoff', snapshot: 'v3', notes: 'before v3' }, () => {}],
  'snapshot delete': [{ vmid: '103', snapshot: 'autodaily261114020001' }, () => {}],
  'snapshot extend': [{ vmid: '103', snapshot: 'prepatch', for: '7d' }, (world) => world.snapshots[103]!.push(ending)],
  'snapshot keep': [{ vmid: '103' }, (world) => world.snapshots[103]!.push(...scheduled)],
  'snapshot rollback': [{ vmid: '103', snapshot: 'before-upgrade' }, () => {}],
  'backup delete': [
    { vmid: '103', volume: OLD_BACKUP },
    (world) => world.backups.push(backup(103, 30, { volid: OLD_BACKUP })),
  ],
  'backup run': [{ vmid: '103' }, (world) => world.backups.push(backup(103, 30))],
  'person add': [{ person: '@bob', github: 'bob-hub', name: 'bob' }, () => {}, inside(access())],
  'person readmit': [
    { person: '@alice' },
    () => {},
    { ...inside(access()), removal: { shelf: 'removals', key: 'alice', value: { accounts: [] }, run: 'r-1', at: 0 } },
  ],
  'person remove': [{ person: '@alice' }, () => {}, inside(leaver())],
  'ssh extend': [{ person: '@alice', vmid: '103', for: '2d' }, () => {}, inside(accessGranted())],
  'ssh grant': [{ person: '@alice', vmid: '103', for: '2h', sudo: 'yes' }, () => {}, inside(access())],
  'ssh revoke': [{ person: '@alice' }, () => {}, inside(leaver())],
  'ssh adopt': [{ vmid: '103' }, () => {}, withGrants([], [OLD_KEY], [byHand])],
  'ssh keep': [{ person: '@alice' }, () => {}, drifted],
  'ssh sync': [{ person: '@alice' }, () => {}, drifted],
  'replication add': [{ vmid: '110', target: 'ovh4', schedule: 'mon..fri 8..18:00' }, () => {}],
  'replication remove': [{ job: '103-0' }, () => {}],
  'replication abort': [
    { vmid: '103' },
    () => {},
    { nodes: { ...nodesAllowing('receive.end'), dryRun: async () => ({ would: ['kill'] }) } },
  ],
  'replication renew': [{ job: '103-0' }, () => {}],
  'replication run': [{ job: '103' }, () => {}],
  'replication disable': [{ job: '103' }, () => {}],
  'replication keep': [
    { node: 'ovh3' },
    (world) =>
      (world.states = world.states.map((state) => (state.id === '103-0' ? { ...state, ...copiedAt(0) } : state))),
  ],
  'replication enable': [
    { job: '103-0' },
    (world) => (world.jobs = [job('103-0', 'ovh1', 'ovh3', { disabled: true })]),
  ],
};

export function readyToClone(vmid: number, card: string) {
  return (world: FakeWorld) => {
    world.permissions = { '/': [...world.permissions['/']!, 'VM.Clone', 'VM.Config.Network', 'VM.Config.Options'] };
    world.settings = { [vmid]: { net0: { now: card } } };
  };
}
