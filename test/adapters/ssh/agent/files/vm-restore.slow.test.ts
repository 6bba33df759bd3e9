import { hash } from 'node:crypto';
import { beforeEach, describe, expect, test } from 'vitest';
import {
  type Call,
  eachTestHasNode,
  expectFailure,
  expectRefusal,
  GONE,
  give,
  node,
  type Row,
  resultOf,
} from '../scenario.ts';
import {
  ARCHIVE,
  archiveOf,
  DISK,
  file,
  looking,
  MISSING,
  PRESENT,
  RESTORED,
  run,
  seeing,
  TALKING_VM,
  telling,
  unpack,
  vmid,
} from './talking-vm.ts';

eachTestHasNode(TALKING_VM);
const UNDO: Call = ['file.undo', { vmid, run }];
const AFTER_RESTORE = { target: file(RESTORED), kept: `${PRESENT} 8180 1 0 0 4 1795000000\n` };
const RECORD = 'nodestate/restores/102-run-1.json';

// biome-ignore format: this is a table
test.each<Row>([
  ['no other archive than the approved one goes to the VM', {}, unpack(ARCHIVE, archiveOf('2')), 'changed: is not the approved one'],
  ['no part of an archive goes to the VM', {}, unpack(ARCHIVE, ARCHIVE.subarray(0, 1024)), 'refused: only 1024 of 2048 bytes'],
  ['no link goes to the VM', {}, unpack(archiveOf('2')), 'refused: only a single file'],
  ['no second file goes to the VM', {}, unpack(Buffer.concat([ARCHIVE.subarray(0, 1024), ARCHIVE])), 'refused: only a single file'],
  ['at most 8 MiB go to the VM', {}, unpack(ARCHIVE, ARCHIVE, 9 * 2 ** 20), 'refused: at most 8388608 bytes'],
  ['no folder is made on the way', seeing({ folder: '/\0/' }), unpack(), 'conflict: there is no folder /etc'],
  ['nothing is written to a read-only disk', seeing({ mounts: DISK.replace('rw', 'ro') }), unpack(), 'conflict: is mounted read-only'],
  ['no folder is moved away for a file', seeing({ target: '11 41ed 2 0 0 4096 1795000000\n' }), unpack(), 'conflict: is a directory now'],
  ['no file is overwritten that has the name for the old one', seeing({ kept: file(13) }), unpack(), 'conflict: is there already'],
  ['nothing is written that does not fit', seeing({ free: '1 2047\n' }), unpack(), 'conflict: it takes 2048 bytes, 2047 are free'],
  ['nothing is undone that this node has not restored', {}, UNDO, 'not-found: no restore of this run into a VM'],
])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, given));

// biome-ignore format: this is a table
test.each<Row>([
  ['a file that is damaged on its way is not put in place', { 'vm/seal': telling({}, 27) }, unpack(), 'refused: what arrived in the VM is not the approved file'],
  ['a file without a known inode is not put in place', { 'vm/seal': telling({}) }, unpack(), 'refused: does not tell what it has written; /etc/app.conf is untouched'],
  ['a VM that only says that it has moved the file is not believed', {}, unpack(), 'refused: /etc/app.conf is untouched'],
  ['another file in the place of the restored one is in doubt', { 'vm/look.moved': looking({ target: file(13) }) }, unpack(), 'in-doubt: but it is not in its place'],
  ['a VM that falls silent after the move is in doubt', { 'vm/look.moved': telling({}, 1) }, unpack(), 'in-doubt: /etc/app.conf cannot be read'],
])('%s', (_name, given, call, refusal) => expectFailure(call, refusal, given));

test('a copy is hidden in a VM too, and the record keeps that for the undo', async () => {
  const [verb, args, mode, archive] = unpack();
  give({ 'vm/look.moved': looking(AFTER_RESTORE) });
  const { kept } = await resultOf(verb, { ...args, hideCopy: true }, mode, archive);
  expect(kept).toBe('/etc/.app.conf.before-restore-20261121T003152Z');
  expect(JSON.parse(node.read(RECORD))).toMatchObject({ hideCopy: 1 });
});

describe('after a restore', () => {
  beforeEach(async () => {
    await give({ 'vm/look.moved': looking(AFTER_RESTORE) });
    await resultOf(...unpack());
    expect(node.read('vm-was-told')).toBe('receive\nseal\nplace\n');
    await give({ ...seeing(AFTER_RESTORE), 'vm-was-told': GONE });
  });

  const since = (seen: Record<string, string>) => seeing({ ...AFTER_RESTORE, ...seen });
  const age = () => {
    const record = JSON.parse(node.read(RECORD));
    node.write(RECORD, JSON.stringify({ ...record, at: record.at - 24.01 * 3600 }));
  };

  // biome-ignore format: this is a table
  test.each<Row>([
    ['the same run does not overwrite what has taken the place of its file', since({ target: file(13) }), unpack(), 'in-doubt: this restore was already started'],
    ['nothing is undone after 24 hours', { [RECORD]: age }, UNDO, 'conflict: more than 24 hours have passed'],
    ['a file that was edited since is not undone', since({ target: file(RESTORED, hash('sha256', 'new\n')) }), UNDO, 'changed: was changed or moved since'],
    ['a file that was replaced since is not undone', since({ target: file(13) }), UNDO, 'changed: was changed or moved since'],
    ['another file under the name of the old one is not brought back', since({ kept: file(13) }), UNDO, 'changed: the previous one is gone'],
    ['an undo overwrites no file with the name that it needs', since({ undone: file(13) }), UNDO, 'conflict: is there already'],
  ])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, given));

  test('an undo that has moved nothing is not reported as done', () =>
    expectFailure(UNDO, 'refused: the current one could not be moved away', { 'vm/undo': telling({}, 23) }));

  test('an undo that has made one of its two moves is in doubt', () =>
    expectFailure(UNDO, 'in-doubt: the restored one may be', {
      'vm/look.moved': looking({ ...AFTER_RESTORE, target: MISSING, undone: file(RESTORED) }),
    }));
});
