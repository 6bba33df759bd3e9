import { expect, test } from 'vitest';
import { readRecoveryState } from '../../../../handlers/recovery/forecast/cluster-state.ts';
import { failureForecaster } from '../../../../handlers/recovery/forecast/outage.ts';
import { answerOf } from '../../../support/commands/call-command.ts';
import { anywhere, backup, type FakeGuest, GIB } from '../../../support/commands/fake-cluster-reader.ts';
import { nodesAllowing } from '../../../support/commands/fake-nodes.ts';
import { copiedAt } from '../../../support/commands/replication-times.ts';
import {
  around,
  world as cluster,
  contextOf,
  disks,
  type Given,
  guest,
  mayUseNetworks,
  noBridge,
  preferring,
  scenarioWith,
  storage,
  underHa,
} from '../../../support/commands/scenario.ts';
import { markdownOf, pageOf, partOf, world } from '../sample-cluster.ts';

test('a site that fails takes the copies within it along, and perhaps the quorum', async () => {
  const sites = [
    { name: 'Paris', nodes: ['ovh1', 'ovh3'] },
    { name: 'Lyon', nodes: ['ovh2', 'ovh4'] },
  ];
  const page = await pageOf(world(), { sites });
  expect(partOf(page, 'If ovh1 fails')).toMatch(/HA starts these.*104 shop\*\* on ovh3.*Type on ovh3.*pct start 103/s);
  const paris = partOf(page, 'If all of Paris fails: ovh1, ovh3');
  expect(paris).toContain('**The other nodes lose quorum** (2 of 3 needed votes).');
  expect(paris).toContain(
    '**CT 103 robotoff**: no other node has a replica of its disks, and copies by zfs send are unknown. No backup was found.',
  );
  expect(paris).toContain('**CT 104 shop**: HA may run it on no other node that is up.');
});

test('guests are started in the order in which their node would start them', async () => {
  const four = world();
  const shared = [{ key: 'rootfs', storage: 'backups', volid: 'backups:x', replicate: true }];
  const guest = (vmid: number, startup?: number): FakeGuest => ({
    ...{ vmid, name: `g${vmid}`, node: 'ovh1', status: 'running', volumes: shared },
    ...(startup === undefined ? {} : { startup }),
  });
  four.nodes = four.nodes.slice(0, 2);
  four.storages['ovh2'] = four.storages['ovh2']!.map((storage) => ({ ...storage, content: ['rootdir'] }));
  four.guests = [guest(101), guest(102, 2), guest(103, 1), guest(105)];
  const page = partOf(await pageOf(four), 'If ovh1 fails');
  expect([...page.matchAll(/pct start (\d+)/g)].map(([, vmid]) => vmid)).toEqual(['103', '102', '101', '105']);
});

test('a job that has not run since a failover leaves old disks, from which HA may start the guest', async () => {
  const reversed = world();
  reversed.states = reversed.states.map((state) => ({ ...state, ...copiedAt(0) }));
  expect(await pageOf(reversed)).toContain(
    'has not finished a copy yet. HA moves it all the same, and there it starts with old data, or not at all.',
  );
});

test('no start is promised under an HA rule that is not understood', async () => {
  const unclear = { ...world(), homes: [{ ...anywhere('ct:104'), unknown: 'of a new rule' }] };
  const card = await answerOf('recovery plan', {}, unclear);
  expect(card.lines?.[0]).not.toContain('HA starts');
  expect(markdownOf(card)).toContain('it is not known whether HA starts it, because of a new rule');
});

test.each([
  ['is started from its replica', {}, true],
  ['is not started from a copy from before its overwrite', { lastSeenWithReplacedDisks: true } as const, false],
])('a guest whose node is down %s', async (_, mark, isStarted) => {
  const down = world();
  down.nodes = down.nodes.map((node) => (node.name === 'ovh1' ? { ...node, online: false } : node));
  down.jobs = down.jobs.map((job) => (job.guest === 103 ? { ...job, ...mark } : job));
  const page = partOf(await pageOf(down), 'If ovh1 fails');
  expect(page.includes('/etc/pve/nodes/ovh3/lxc/')).toBe(isStarted);
});

async function forecasterWith(...given: Given[]) {
  const usual = [cluster(world()), mayUseNetworks, around({ nodes: nodesAllowing() })];
  const context = contextOf(scenarioWith(...usual, ...given));
  return failureForecaster(await readRecoveryState({ ...context, sites: [], bot: {} } as never));
}

const ROOT = 'local-zfs:subvol-117-disk-0,size=8G';
const onSharedStorage = [
  storage('nas', { type: 'nfs', shared: true }),
  disks(117, { rootfs: 'nas:117/vm-117-disk-0.raw' }),
];

const BACKED_UP = cluster({ backups: [103, 104, 117].map((vmid) => backup(vmid, 10)) });
const ruleOf104 = (parts: object) => cluster({ homes: [{ ...anywhere('ct:104'), ...parts }] });

// biome-ignore format: this is a table
test.each<[string, number, string, ...Given[]]>([
  ['under HA is started from its replica', 104, 'ha: ha from replica'],
  ['under HA is started from shared storage', 117, 'ha: ha from shared', ...onSharedStorage, underHa(117)],
  ['under HA without any copy is restored', 117, 'stuck: approval from backups', underHa(117)],
  ['that HA has given up is not', 104, 'stuck: none', underHa(104, { state: 'error', crmState: 'error' })],
  ['nor one that HA may run nowhere else', 104, 'stuck: none', ruleOf104(preferring({ ovh1: 1 }, true))],
  ['nor one that HA takes to a replica where it cannot start', 104, 'stuck: none', noBridge('ovh3')],
  ['under an HA rule that is not understood has an unknown fate', 104, 'stuck: unknown', ruleOf104({ unknown: 'of a new rule' })],
  ['without HA is started from its replica', 103, 'hand: approval from replica'],
  ['without HA is started from shared storage', 117, 'hand: approval from shared', ...onSharedStorage],
  ['whose replica may not start is not restored from an older backup', 103, 'stuck: unknown', noBridge('ovh3')],
  ['nor is one on shared storage', 117, 'stuck: unknown', ...onSharedStorage, noBridge('ovh1', 'ovh3', 'ovh4')],
])('after its node has failed, a guest with a backup %s', async (_, vmid, expected, ...given) => {
  const { byHa, byHand, stuck } = (await forecasterWith(BACKED_UP, ...given)).ofNodes([vmid === 117 ? 'ovh2' : 'ovh1']);
  const { kind, comeback } = [...byHa, ...byHand, ...stuck].find(({ member }) => member.detail.vmid === vmid)!;
  const source = 'source' in comeback ? comeback.source : undefined;
  const from = source ? ` from ${typeof source === 'string' ? source : source.storage}` : '';
  expect(`${kind}: ${comeback.way}${from}`).toBe(expected);
});

// biome-ignore format: this is a table
test.each<[string, string[], ...Given[]]>([
  ['a ZFS pool takes the guests that have a disk on it', ['local-zfs 117']],
  ['so does a thin pool', ['thin 117'], storage('thin', { type: 'lvmthin' }), disks(117, { rootfs: 'thin:vm-117-disk-0' })],
  ['a directory is no pool', [], storage('files', { type: 'dir' }), disks(117, { rootfs: 'files:117/vm-117-disk-0.raw' })],
  ['a pool with only an unused disk takes nobody', ['local-zfs 117'], storage('tank'), disks(117, { rootfs: ROOT, unused0: 'tank:subvol-117-disk-1' })],
])('of the storages of a node, %s', async (_, expected, ...given) => {
  const pools = (await forecasterWith(...given)).ofPools('ovh2');
  expect(pools.map((pool) => [pool.storage, ...pool.guests.map(({ member }) => member.detail.vmid)].join(' '))).toEqual(expected);
});

test('HA starts no guest whose pool fails while its node runs', async () => {
  const { ofNodes, ofPools } = await forecasterWith();
  const wayOf104 = (fates: readonly { member: { detail: { vmid: number } }; comeback: { way: string } }[]) =>
    fates.find(({ member }) => member.detail.vmid === 104)?.comeback.way;
  expect([wayOf104(ofNodes(['ovh1']).byHa), wayOf104(ofPools('ovh1')[0]!.guests)]).toEqual(['ha', 'approval']);
});

test('a restore takes its room from the later ones', async () => {
  const large = (vmid: number) => [
    guest(vmid, { node: 'ovh2', status: 'running', networks: [] }),
    disks(vmid, { rootfs: `local-zfs:subvol-${vmid}-disk-0,size=300G` }),
  ];
  const backups = cluster({ backups: [backup(117, 10), backup(118, 10)] });
  const little = storage('local-zfs', { free: GIB }, 'ovh1', 'ovh3');
  const { stuck } = (await forecasterWith(...large(117), ...large(118), backups, little)).ofNodes(['ovh2']);
  expect(stuck.map(({ comeback }) => comeback.way)).toEqual(['approval', 'unknown']);
});
