import { hash } from 'node:crypto';
import { beforeEach, describe, expect, test } from 'vitest';
import {
  allowing,
  type Call,
  eachTestHasNode,
  expectFailure,
  expectRefusal,
  FOLDER,
  failing,
  type Given,
  GONE,
  give,
  node,
  type Row,
  resultOf,
} from '../scenario.ts';

/** Files in a VM. All that the node knows of them is the VM's own word, so here the VM only talks. */

/** It answers each action of vm-files.sh with the file vm/ACTION, and after a move with ACTION.moved if that exists. */
const QM = `cd $NODE
case $2 in
cmd) echo {} ;;
exec) cat > /dev/null; echo \${19} > tools/action; [ \${19} = look ] || echo \${19} >> vm-was-told; echo '{"pid":1}' ;;
*) answer=vm/$(cat tools/action)
  grep -qs 'place\\|undo' vm-was-told && [ -e $answer.moved ] && answer=$answer.moved
  cat $answer ;;
esac`;

const base64 = (text: string) => Buffer.from(text).toString('base64');

function telling(words: Record<string, string | undefined>, code = 0): string {
  const lines = Object.entries(words).map(([word, text]) => (text === undefined ? '' : `${word} ${base64(text)}\n`));
  const said = { 'out-data': base64(lines.join('')), 'err-data': `\nbascule exit ${code}\n` };
  return JSON.stringify({ exited: 1, exitcode: 0, ...said });
}

const MISSING = 'missing\n';
const SHA256 = hash('sha256', 'old\n');
/** A file of root with mode 0644, as stat and sha256sum print it. */
const file = (inode: number, sha256 = SHA256) => `${inode} 81a4 1 0 0 4 1795000000\n${sha256}  -\n`;
const [PRESENT, RESTORED] = [11, 12];
const DISK = '20 1 8:1 / / rw - ext4 /dev/sda1 rw\n';

/** The entries are those of a restore that overwrites, in the order in which the node asks for them. */
function looking({ kept = MISSING, target = file(PRESENT), undone = MISSING, ...more }: Record<string, string>) {
  const entries = { entry0: kept, entry1: target, entry2: target, entry3: MISSING, entry4: undone };
  return telling({ folder: '/etc\0/etc', mounts: DISK, free: '1000 4096\n', ...entries, ...more });
}
const seeing = (seen: Record<string, string>): Given => ({ 'vm/look': looking(seen) });

eachTestHasNode({
  ...allowing({ vms: [102] }),
  ...seeing({}),
  'nodes/ovh1/qemu-server/102.conf': 'agent: 1\n',
  'tools/qm': QM,
  'vm/receive': telling({}),
  'vm/seal': telling({ inode: `${RESTORED}\n` }),
  'vm/place': telling({}),
  'vm/undo': telling({}),
  'vm/clean': telling({}),
  'nodestate/restores': FOLDER,
});

/** A tar with one member of this type: 0 is a file, 2 a link. */
function archiveOf(type: string): Buffer {
  const archive = Buffer.alloc(2048);
  archive.write(['0000644', '0000000', '0000000', '00000000004', '15277300300'].join('\0'), 100);
  archive.write(type, 156);
  archive.write('old\n', 512);
  return archive;
}

const [vmid, run, path, stamp] = [102, 'run-1', '/etc/app.conf', '20261121T003152Z'];
const ARCHIVE = archiveOf('0');
const unpack = (approved = ARCHIVE, sent = approved, bytes = approved.length): Call => [
  'file.unpack',
  { vmid, run, path, from: 'backup', overwrite: true, stamp, bytes, sha256: hash('sha256', approved) },
  'run',
  sent,
];
const SHOW: Call = ['file.show', { vmid, path, from: 'live' }];
const UNDO: Call = ['file.undo', { vmid, run }];
const AFTER_RESTORE = { target: file(RESTORED), kept: `${PRESENT} 8180 1 0 0 4 1795000000\n` };
const RECORD = 'nodestate/restores/102-run-1.json';

// biome-ignore format: this is a table
test.each<Row>([
  ['no snapshot of a VM is opened', {}, ['file.show', { vmid, path, from: 's1' }], 'refused: never opened on a node'],
  ['a folder that cannot be entered is not taken for a missing file', { 'vm/look': telling({}, 1) }, SHOW, 'unavailable: /etc/app.conf cannot be read'],
  ['a file that cannot be seen is not taken for a missing one', seeing({ kept: 'stat: Permission denied\n' }), SHOW, 'unavailable: Permission denied'],
  ['a missing file is told as such', {}, SHOW, 'not-found: there is no /etc/app.conf'],
  ['a file whose text is cut off is not shown', seeing({ kept: file(PRESENT), text: 'no dot follows' }), SHOW, 'unavailable: did not send its contents'],
  ['nothing is read in a VM that hides its mounts', seeing({ mounts: '' }), SHOW, 'unavailable: does not tell its mounts'],
  ['nothing is read from the memory of a VM', seeing({ mounts: `${DISK}21 20 0:9 / /etc rw - tmpfs tmpfs rw\n` }), SHOW, 'refused: is on tmpfs'],
  ['nothing is written through a link', seeing({ folder: '/etc\0/root' }), unpack(), 'refused: it goes through a symbolic link'],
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

test('an agent that cannot start a shell is named as the cause', () =>
  expectRefusal(SHOW, 'conflict: cannot start /bin/sh: Agent error: no memory', {
    'tools/qm': `[ $2 = cmd ] && exec echo {}; ${failing('Agent error: no memory')}`,
  }));

// biome-ignore format: this is a table
test.each<Row>([
  ['a file that is damaged on its way is not put in place', { 'vm/seal': telling({}, 27) }, unpack(), 'refused: what arrived in the VM is not the approved file'],
  ['a file without a known inode is not put in place', { 'vm/seal': telling({}) }, unpack(), 'refused: does not tell what it has written; /etc/app.conf is untouched'],
  ['a VM that only says that it has moved the file is not believed', {}, unpack(), 'refused: /etc/app.conf is untouched'],
  ['another file in the place of the restored one is in doubt', { 'vm/look.moved': looking({ target: file(13) }) }, unpack(), 'in-doubt: but it is not in its place'],
  ['a VM that falls silent after the move is in doubt', { 'vm/look.moved': telling({}, 1) }, unpack(), 'in-doubt: /etc/app.conf cannot be read'],
])('%s', (_name, given, call, refusal) => expectFailure(call, refusal, given));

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
