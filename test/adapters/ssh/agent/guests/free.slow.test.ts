import { createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import { GUEST_IN_CLUSTER, HERE, type, vmid } from '../guest-in-cluster.ts';
import {
  allowing,
  type Call,
  eachTestHasNode,
  everything,
  expectFailure,
  expectRefusal,
  failing,
  type Given,
  GONE,
  give,
  type Row,
  resultOf,
} from '../scenario.ts';

/** ovh1 is back with the old disks of 103, which was restored on ovh2 and has a disk of the same name there. */

const DISK = 'thin:vm-103-disk-0';
const KEPT = `#note thin:vm-103-disk-7\nrootfs: ${DISK},size=8G\nmp0: san:vm-103-disk-0,mp=/a\nmp1: thin:vm-104-disk-0,mp=/b\n`;
const THERE = 'nodes/ovh2/lxc/103.conf';
const digest = (text: string) => createHash('sha1').update(text).digest('hex');
const free = (volume = DISK, kept = KEPT, mode = 'run'): Call => [
  'guest.free',
  { vmid, type, aside: digest(kept), volume },
  mode,
];
const listing = (...volids: string[]): Given => ({ listed: JSON.stringify(volids.map((volid) => ({ volid }))) });
const pvesh = (remove: string): Given => ({
  'tools/pvesh': `case $1 in get) cat $NODE/listed ;; *) ${remove} ;; esac`,
});

eachTestHasNode({
  ...GUEST_IN_CLUSTER,
  [HERE]: GONE,
  [`${HERE}.kept-1`]: KEPT,
  [THERE]: `rootfs: ${DISK},size=8G\n`,
  'machine/etc/pve/storage.cfg': 'lvmthin: thin\n\tvgname pve\n\nlvm: san\n\tshared 1\n\ndir: local\n\tpath /a\n',
  ...listing(DISK, 'thin:vm-103-disk-01', 'thin:vm-103-disk-7', 'san:vm-103-disk-0', 'thin:vm-104-disk-0'),
  ...pvesh('echo "$@" >> $NODE/deleted; echo "[]" > $NODE/listed'),
});

test('only that disk is deleted, and not by a dry run, a probe or a repeat', async () => {
  expect((await resultOf(...free(DISK, KEPT, 'dry-run'))).would).toHaveLength(1);
  expect(await resultOf(...free(DISK, KEPT, 'probe'))).toMatchObject({ state: 'absent' });
  expect(await resultOf(...free())).toMatchObject({ changed: true });
  expect(await resultOf(...free(DISK, KEPT, 'probe'))).toMatchObject({ state: 'already' });
  expect(await resultOf(...free())).toMatchObject({ changed: false });
  expect(everything()['deleted']).toMatch(
    /^\d+ \d+ delete \/nodes\/ovh1\/storage\/thin\/content\/thin:vm-103-disk-0\n$/,
  );
});

// biome-ignore format: this is a table
test.each<[string, string, string, Given]>([
  ['a file in a folder', 'rootfs: local:103/vm-103-disk-0.raw\n', 'local:103/vm-103-disk-0.raw', {}],
  ['a linked clone that is written without its base', `rootfs: ${DISK}\n`, 'thin:base-9000-disk-0/vm-103-disk-0', {}],
  ['a disk that only a snapshot names', `cores: 1\n[old]\nmp0: mp=/a,volume=${DISK}\n`, DISK, {}],
  ['an unused disk', `unused0: ${DISK}\n`, DISK, {}],
  ['the old disk of a guest that runs here on another', KEPT, DISK, { [THERE]: GONE, [HERE]: 'rootfs: thin:vm-103-disk-01\n', state: 'RUNNING\n' }],
  ['a disk of a closed privileged container', KEPT, DISK, allowing({ privileged: [] })],
])('%s is deleted', async (_name, kept, volume, given) => {
  await give({ [`${HERE}.kept-1`]: kept, ...listing(volume), ...given });
  expect(await resultOf(...free(volume, kept))).toMatchObject({ changed: true });
});

const BASE = 'rootfs: thin:base-103-disk-0\n';

// biome-ignore format: this is a table
test.each<Row>([
  ['a disk that a guest of this node uses stays', { [THERE]: GONE, [HERE]: `rootfs: ${DISK},size=8G\n` }, free(), 'forbidden: guest 103 on ovh1 names it'],
  ['so does one that another guest has', { 'nodes/ovh1/qemu-server/150.conf': `scsi1: file=${DISK}\n` }, free(), 'forbidden: guest 150 on ovh1 names it'],
  ['and one that a snapshot has', { 'nodes/ovh1/lxc/150.conf': `cores: 1\n[old]\nmp0: ${DISK},mp=/a\n` }, free(), 'forbidden: guest 150 on ovh1 names it'],
  ['and one that is entered as unused', { [THERE]: GONE, [HERE]: `unused0: ${DISK}\n` }, free(), 'forbidden: guest 103 on ovh1 names it'],
  ['and one that is written with its base', { [THERE]: GONE, [HERE]: 'rootfs: thin:base-9-disk-0/vm-103-disk-0\n' }, free(), 'forbidden: guest 103 on ovh1 names it'],
  ['a shared disk that another node’s guest uses stays', { [THERE]: 'mp0: san:vm-103-disk-0,mp=/a\n' }, free('san:vm-103-disk-0'), 'forbidden: guest 103 on ovh2 names it'],
  ['a disk that a migration may have brought stays', { [THERE]: `rootfs: ${DISK}\nlock: migrate\n` }, free(), 'conflict: is being migrated'],
  ['the disk of a guest that still runs without its config stays', { state: 'RUNNING\n' }, free(), 'conflict: it runs here'],
  ['a disk whose name only begins alike stays', {}, free('thin:vm-103-disk-01'), 'forbidden: does not name it'],
  ['a disk that only the notes name stays', {}, free('thin:vm-103-disk-7'), 'forbidden: does not name it'],
  ['a disk with another number stays', {}, free('thin:vm-104-disk-0'), 'forbidden: no disk of guest 103'],
  ['the base of a template stays', { [`${HERE}.kept-1`]: BASE }, free('thin:base-103-disk-0', BASE), 'forbidden: no disk of guest 103'],
  ['a backup stays', {}, free('local:backup/vzdump-lxc-103.tar'), 'forbidden: no disk of guest 103'],
  ['a path names no volume', {}, free('/dev/pve/vm-103-disk-0'), 'bad-input: the id of a volume'],
  ['nor does one that leaves its storage', {}, free('local:../../vm-103-disk-0'), 'bad-input: the id of a volume'],
  ['another node’s kept config frees nothing here', { [`${HERE}.kept-1`]: GONE, [`${THERE}.kept-1`]: KEPT }, free(), 'not-found: keeps no such config'],
  ['a live config is no kept one', { [`${HERE}.kept-1`]: GONE, [THERE]: GONE, [HERE]: KEPT }, free(), 'not-found: keeps no such config'],
  ['a guest that the node does not allow keeps its disks', allowing({ vmids: [104] }), free(), 'forbidden: does not allow guest 103'],
  ['nothing is deleted without quorum', { members: '{"nodename":"ovh1","cluster":{},"nodelist":{}}' }, free(), 'conflict: no quorum'],
])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, given));

test.each<[string, string, Row[3]]>([
  ['Proxmox refuses', failing('volume is in use'), 'refused: volume is in use'],
  ['its task fails behind a good exit code', 'echo "lvremove failed" >&2', 'refused: lvremove failed'],
])('a disk is not reported as deleted if %s', (_name, remove, failure) =>
  expectFailure(free(), failure, pvesh(remove)),
);
