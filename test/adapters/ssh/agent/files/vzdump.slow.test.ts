import { closeSync, mkdirSync, openSync, rmSync } from 'node:fs';
import { onTestFinished, test } from 'vitest';
import { breaking, eachTestHasNode, expectRefusal, link, node, type Row } from '../scenario.ts';
import { FILE_IN_SNAPSHOT, show, vmid } from './file-in-snapshot.ts';

eachTestHasNode(FILE_IN_SNAPSHOT);

const dump = (owner = vmid) => `vzdump-lxc-${owner}-2026_11_20-03_00_00.tar`;
const fromDump = (more = {}) => show({ from: `dumps:backup/${dump()}`, ...more });
const DUMP = `dumps/dump/${dump()}`;

/** A keeper is a process that holds an image without a name, and has left a note of it. */
function readingFourBackups(locks: string): void {
  mkdirSync(locks, { mode: 0o700 });
  for (const number of [1, 2, 3, 4]) {
    const note = `${locks}/extract-${number}`;
    const image = openSync(note, 'w');
    onTestFinished(() => closeSync(image));
    rmSync(note);
    node.write(`locks/extract-${number}`, JSON.stringify({ image: `/proc/${process.pid}/fd/${image}`, read: 0 }));
  }
}

// biome-ignore format: this is a table
test.each<Row>([
  ['the backup of another container is not read', { [`dumps/dump/${dump(104)}`]: '' }, show({ from: `dumps:backup/${dump(104)}` }), 'forbidden: is not a backup of CT 103'],
  ['a link to the backup of another container is not followed', { [`dumps/dump/${dump(104)}`]: '', [DUMP]: link(dump(104)) }, fromDump(), 'refused: is not a plain file'],
  ['a backup is not read by the name of a volume', { [DUMP]: '' }, fromDump({ volume: 'subvol-103-disk-0' }), 'bad-input: a backup is not read by volume'],
  ['a whole backup is not unpacked', { [DUMP]: '' }, fromDump({ path: '/' }), 'refused: a whole backup is not read'],
  ['a storage without files has no backup to read', {}, show({ from: `local-zfs:backup/${dump()}` }), 'unavailable: has no backup files on the storage local-zfs'],
  ['a backup that is gone is told as such', {}, fromDump(), 'not-found: cannot be read on ovh1'],
  ['no fifth backup is unpacked while four are being read', { [DUMP]: '', locks: readingFourBackups }, fromDump(), 'conflict: is reading 4 backups already'],
  ['no backup is unpacked on a node that has no room for it', { [DUMP]: '', ...breaking('sysopen', 'nodestate/extract-') }, fromDump(), 'conflict: has no room'],
])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, given));
