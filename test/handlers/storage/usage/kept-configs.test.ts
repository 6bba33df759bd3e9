import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { describeReplicaLeft } from '../../../../handlers/replication/jobs/removal.ts';
import { fail } from '../../../../src/core/failure.ts';
import type { NodeReader } from '../../../../src/core/node-program/nodes.ts';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';
import { answerOf } from '../../../support/commands/call-command.ts';
import { fourNodes, GIB } from '../../../support/commands/fake-cluster-reader.ts';
import { fakeNodes, zfsOf } from '../../../support/commands/fake-nodes.ts';
import { openTempFolder } from '../../../support/temp-folder.ts';

const GONE = 'local-zfs:vm-130-disk-1';
const STRAY = 'local-zfs:vm-200-disk-4';
const COPY = 'local-zfs:subvol-117-disk-0';

interface Site {
  readonly nodes?: NodeReader;
  readonly isShared?: true;
  readonly isAlone?: true;
}

/** ovh3 has only this disk. */
function cardFor(volid: string, { nodes, isShared, isAlone }: Site = {}) {
  const world = fourNodes();
  const vmid = Number(/-(\d+)-/.exec(volid)?.[1]);
  world.contents = { 'ovh3/local-zfs': [{ volid, content: 'images', vmid, size: GIB, at: 0, protected: false }] };
  const root = { who: 'root@pam', user: 'root@pam' };
  world.tasks = [
    { upid: 'UPID:', node: 'ovh3', start: 1_795_000_000, type: 'qmdestroy', id: '130', exit: 'OK', ...root },
  ];
  world.disksOn = { 117: ['ovh2', 'ovh3'] };
  if (isShared) world.storages['ovh3'] = world.storages['ovh3']!.map((one) => ({ ...one, shared: true }));
  if (isAlone) Object.assign(world, { nodes: world.nodes.filter(({ name }) => name === 'ovh3'), guests: [] });
  return answerOf('storage space', { node: 'ovh3', storage: 'local-zfs' }, world, { nodes });
}

const over = (lostGuest: NodeReader['lostGuest'], node = 'ovh3'): Site => ({
  nodes: fakeNodes([node], { lostGuest, zfsSnapshots: async () => zfsOf([]) }),
});

/** The key of `configs` is a node and a type, and the value the disk that a config kept there names. */
const keeps =
  (configs: Record<string, string>, quorate = true): NodeReader['lostGuest'] =>
  async (here, { vmid, type, from }) => {
    const volid = configs[`${from}/${type}`];
    const config = { [type === 'lxc' ? 'rootfs' : 'scsi0']: `${volid},size=1G` };
    const kept = volid ? [{ file: `${vmid}.conf.kept-1`, digest: 'a'.repeat(40), config }] : [];
    return { vmid, from, here, quorate, member: true, config: {}, kept };
  };

const WORDS = { what: 'The node was not asked', why: 'it failed', next: 'try again' };

// biome-ignore format: this is a table
test.each<[string, string, Site, string]>([
  ['without SSH, a disk of a free number may be a kept one', GONE, {}, 'unknown'],
  ['so may a disk that its guest does not name', STRAY, {}, 'unknown'],
  ['and a copy on another node', COPY, {}, 'unknown'],
  ['an old program shows no kept config', GONE, over(async () => fail('conflict', { ...WORDS, reason: 'old-program' })), 'unknown'],
  ['nor does a node that is silent', GONE, over(async () => fail('unavailable', { ...WORDS, sent: 'no' })), 'unknown'],
  ['a node without quorum may not know of one', GONE, over(keeps({}, false)), 'unknown'],
  ['a snapshot of a kept config may name the disk', GONE, over(keeps({ 'ovh3/qemu': 'local-zfs:vm-130-disk-0' })), 'unknown'],
  ['a container’s kept config counts, whatever the volume is listed as', GONE, over(keeps({ 'ovh3/lxc': GONE })), ''],
  ['on shared storage, that of another node counts', STRAY, { ...over(keeps({ 'ovh2/qemu': STRAY })), isShared: true }, ''],
  ['on local storage, it names another disk', STRAY, over(keeps({ 'ovh2/qemu': STRAY })), 'yes'],
  ['any node with SSH can show that none is kept', GONE, over(keeps({}), 'ovh1'), 'yes'],
  ['a single host keeps no config', GONE, { isAlone: true }, 'yes'],
  ['a cloud-init drive is never kept', 'local-zfs:vm-130-cloudinit', {}, 'yes'],
])('%s', async (_, volid, site, couldGo) => {
  const { table, lines, code } = await cardFor(volid, site);
  expect(table?.rows.map((row) => row[2])).toEqual([couldGo]);
  expect(String(lines).includes('consider deleting')).toBe(couldGo === 'yes');
  expect(String(code)).not.toContain('rescan');
});

/** Types the lines on a node that has these files in /etc/pve/nodes, and says whether they delete anything. */
function deletes(lines: string, files: Record<string, string>): boolean {
  const { folder } = openTempFolder();
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), `${text},size=1G\n`);
  }
  const script = `pvesm() { echo "DELETED $2"; }\n${lines.replaceAll('/etc/pve/nodes', folder)}`;
  return execFileSync('sh', ['-c', script], { encoding: 'utf8' }).includes(`DELETED ${STRAY}`);
}

const KEPT = 'ovh3/qemu-server/200.conf.kept-1';
const ELSEWHERE = { 'ovh2/qemu-server/200.conf.kept-1': `scsi0: ${STRAY}` };

// biome-ignore format: this is a table
test.each<[string, Record<string, string>, boolean, Site?]>([
  ['deletes a disk where no config is kept', {}, true],
  ['spares one that a kept config names', { [KEPT]: `scsi0: ${STRAY}` }, false],
  ['spares a linked clone that is named with its base', { [KEPT]: 'scsi0: local-zfs:base-9-disk-0/vm-200-disk-4' }, false],
  ['spares one that the guest has gone back to since', { 'ovh3/qemu-server/200.conf': `scsi0: ${STRAY}` }, false],
  ['is not stopped by a longer name, or another storage', { [KEPT]: `scsi0: ${STRAY}0\nscsi1: tank:vm-200-disk-4` }, true],
  ['is not stopped by a namesake on another node', ELSEWHERE, true],
  ['heeds all nodes on shared storage', ELSEWHERE, false, { isShared: true }],
])('the line for root %s', async (_, files, isDeleted, site) => {
  expect(deletes((await cardFor(STRAY, site)).code![0]!, files)).toBe(isDeleted);
});

test('the line after the removal of a replication job spares a kept disk too', () => {
  const next = describeReplicaLeft({ volumes: { blocking: [], gone: [], stayed: [COPY, STRAY] } }, 'ovh3', 200).at(-1)!;
  const line = cardTextAsString(next).replace(/^.*? on ovh3: /, '');
  expect([deletes(line, {}), deletes(line, { [KEPT]: `scsi0: ${STRAY}` })]).toEqual([true, false]);
});
