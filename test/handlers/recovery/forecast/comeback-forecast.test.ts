import { expect, test } from 'vitest';
import { answerOf } from '../../../support/commands/call-command.ts';
import { type FakeGuest, type FakeWorld, GIB } from '../../../support/commands/fake-cluster-reader.ts';
import { nodesAllowing } from '../../../support/commands/fake-nodes.ts';
import { markdownOf, partOf, world } from '../sample-cluster.ts';

const ROOT = { key: 'rootfs', storage: 'local-zfs', volid: 'local-zfs:117-disk-0', replicate: true };
const change = (more: Partial<FakeGuest>) => (cluster: FakeWorld) =>
  (cluster.guests = cluster.guests.map((guest) => (guest.vmid === 117 ? { ...guest, ...more } : guest)));
const KEEPER = { vmid: 108, type: 'lxc', name: 'keeper', status: 'running' } as const;
const servedOn =
  (node: string, hasReplica = false) =>
  (cluster: FakeWorld) => {
    const [wiki] = cluster.guests.filter(({ vmid }) => vmid === 117);
    cluster.guests.push({ ...wiki, ...KEEPER, node });
    cluster.storageServers = [{ storage: 'backups', host: '10.0.0.9', node, guest: KEEPER }];
    if (!hasReplica) return;
    cluster.jobs.push({ ...cluster.jobs[0]!, id: '108-0', guest: 108, source: node });
    cluster.states.push({ ...cluster.states[0]!, id: '108-0', guest: 108, source: node });
  };
const underHa = (cluster: FakeWorld) =>
  cluster.services.push({ sid: 'ct:117', node: 'ovh2', state: 'started', requested: 'started' });
const withoutPools = (cluster: FakeWorld) => {
  for (const node of ['ovh1', 'ovh3', 'ovh4'])
    cluster.storages[node] = cluster.storages[node]!.filter(({ id }) => id === 'backups');
};

// biome-ignore format: this is a table
test.each<[string, (cluster: FakeWorld) => unknown, string, boolean, string]>([
  ['with a backup', () => undefined, 'restores it with one approval', true, 'brings 1 of those back'],
  ['that is stopped', change({ status: 'stopped' }), 'only by name', true, 'must wait'],
  ['under HA without a replica', underHa, 'restores it with one approval', true, 'brings 1 of those back'],
  ['that is privileged', change({ unprivileged: false }), 'It needs root', true, 'Only root can restore these, with the lines on the page: 117 wiki'],
  ['with a disk in no backup', change({ volumes: [ROOT, { ...ROOT, key: 'mp0', volid: 'local-zfs:117-disk-1', notBackedUp: true }] }), 'would lack mp0', false, 'lack a disk: 117'],
  ['with local and shared disks', change({ volumes: [ROOT, { ...ROOT, key: 'mp0', storage: 'backups', volid: 'backups:1' }] }), 'Only a copy is possible', false, 'Only a copy is possible'],
  ['that may not fit', change({ volumes: [{ ...ROOT, bytes: 9000 * GIB }] }), 'may not fit', true, 'It is unknown whether these come back: 117'],
  ['that may lack memory', change({ type: 'qemu', memoryTotal: 9000 * GIB }), 'too little memory', true, 'It is unknown'],
  ['whose bridge no other node has', change({ networks: [{ name: 'eth0', bridge: 'vmbr9' }] }), 'has its bridge', true, 'It is unknown'],
  ['for which no node has a storage', withoutPools, 'No node that is left', false, 'must wait'],
  ['outside the enforced numbers', (cluster) => (cluster.nextIdRule = { lower: 500, upper: 600, isUnique: false }), 'next-id', false, 'next-id keeps'],
  ['whose Backup Server is on another node', servedOn('ovh4'), 'restores it with one approval', true, 'brings 1 of those back'],
  ['whose Backup Server goes down with it', servedOn('ovh2'), 'while its server, 108 keeper on ovh2, is down.', false, 'unreadable then'],
  ['whose Backup Server comes back first', servedOn('ovh2', true), 'Once that runs again: recover restores it', true, 'wait until 108 keeper on ovh2 is back'],
])('a guest %s', async (_, arrange, onPage, hasLines, onCard) => {
  const cluster = world();
  cluster.permissions['/']?.push('SDN.Use');
  arrange(cluster);
  const card = await answerOf('recovery plan', {}, cluster, { nodes: nodesAllowing() });
  const part = partOf(markdownOf(card), 'If ovh2 fails');
  expect(/^- \*\*\w+ 117 wiki\*\*.*$/m.exec(part)?.[0]).toContain(onPage);
  expect(part.includes('117 wiki**, typed on')).toBe(hasLines);
  const words = JSON.stringify(card.lines);
  expect(words).toContain(onCard);
  expect(words.includes('of those back')).toBe(onCard.includes('of those back'));
});

test('on a single host, the page says what becomes of the guests of a pool', async () => {
  const { nodes, guests, ...rest } = world();
  const single = {
    ...rest,
    nodes: nodes.slice(1, 2),
    guests: guests.filter(({ vmid }) => vmid === 117),
    jobs: [],
    services: [],
  };
  const poolPart = async () =>
    partOf(markdownOf(await answerOf('recovery plan', {}, single, { nodes: nodesAllowing() })), 'If a pool');
  expect(await poolPart()).toContain('| local-zfs on ovh2 | 117 wiki | No node that is left');
  single.storages['ovh2']?.push({ ...single.storages['ovh2'][0]!, id: 'tank' });
  expect(await poolPart()).toContain('| local-zfs on ovh2 | 117 wiki | recover restores it with one approval. |');
});
