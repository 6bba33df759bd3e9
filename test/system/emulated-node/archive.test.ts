import { randomUUID } from 'node:crypto';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { beforeAll, expect, test } from 'vitest';
import type { PackedArchive } from '../../../src/core/node-program/nodes.ts';
import { type Container, container } from './container.ts';
import { machine, NODE, refusal } from './machine.ts';
import { record } from './record.ts';
import { fingerprint, richFolder } from './rich-folder.ts';
import { becomeReplica, replicated } from './zfs.ts';

/** A folder goes from the replica of CT 330 of another node into CT 331, as one does between two nodes. */

const REPLICA = 'tank/subvol-330-disk-0';
const source = { vmid: 330, volume: 'tank:subvol-330-disk-0', path: '/site', from: replicated(330) };
let original: string;
let packed: PackedArchive;
let archive: Buffer;
let target: Container;

beforeAll(async () => {
  const sent = await container(330, { system: 'none', mounts: ['tank:subvol-330-disk-0,mp=/srv/data'] });
  await machine.sh(`mkdir ${sent.root}/site\n${richFolder(`/${REPLICA}/site`)}`);
  original = await fingerprint(`/${REPLICA}/site`);
  await becomeReplica(330, [sent.dataset, REPLICA]);
  packed = await machine.reader.measureArchive(NODE, source);
  archive = await buffer(machine.reader.streamArchive(NODE, { ...source, bytes: packed.bytes }));

  target = await container(331, { mounts: ['tank:subvol-331-disk-0,mp=/srv/data'] });
  await target.start();
});

const approved = (run: string) => ({
  vmid: 331,
  run,
  path: '/srv/data/site',
  from: source.from,
  overwrite: true,
  stamp: '20261226T030000Z',
  bytes: packed.bytes,
  sha256: packed.sha256,
});

const unpack = (bytes: Buffer, run = randomUUID()) =>
  machine.ask('file.unpack', approved(run), { archive: Readable.from([bytes]) });

test('a name that two volumes of the replica have is not enough', async () => {
  const answer = await record('file/pack-ambiguous', 'file.pack', { ...source, volume: 'subvol-330-disk-0' });
  expect(answer).toMatchObject({ ok: false, error: { why: expect.stringContaining('tank') } });
});

test('what stands in the replica now packs to the same bytes as its last snapshot', async () => {
  expect(await record('file/pack', 'file.pack', { ...source, from: 'live' })).toMatchObject({
    result: { sha256: packed.sha256 },
  });
});

test('nothing was written to the replica by all this, and the next replication is received', async () => {
  expect(await machine.sh(`zpool sync; zfs get -Hp -o value written ${REPLICA}`)).toBe('0\n');
  await machine.sh(`
    zfs snapshot ${REPLICA}@next
    zfs send -i @${source.from} ${REPLICA}@next > /root/stream
    zfs destroy ${REPLICA}@next
    zfs recv ${REPLICA} < /root/stream`);
});

test.each([
  ['is cut off', () => archive.subarray(0, 3000), 'refused'],
  [
    'is not the approved one',
    () => Buffer.from(archive.toString('latin1').replace('secret', 'forged'), 'latin1'),
    'changed',
  ],
])('an archive that %s leaves nothing behind', async (_, spoiled, kind) => {
  expect(await refusal(unpack(spoiled()))).toMatchObject({ kind });
  expect(await target.sh('ls -A /srv/data')).toBe('');
});

test('the folder arrives in the running container with all that it had, and can be taken back', async () => {
  expect(await record('file/unpack-not-begun', 'file.unpack', approved('recorded'), 'probe')).toMatchObject({
    result: { state: 'absent' },
  });
  const run = randomUUID();
  expect(await unpack(archive, run)).toMatchObject({ restored: '/srv/data/site', kept: null });
  expect(await target.sh('cat /srv/data/site/settings')).toBe('secret\n');
  expect(await fingerprint('/tank/subvol-331-disk-0/site')).toBe(original);

  await machine.ask('file.undo', { vmid: 331, run });
  expect(await target.sh('ls -A /srv/data')).toBe('site.undone-20261226T030000Z\n');
});
