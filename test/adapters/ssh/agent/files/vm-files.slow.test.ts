import { test } from 'vitest';
import { type Call, eachTestHasNode, expectRefusal, failing, type Row } from '../scenario.ts';
import { DISK, file, PRESENT, path, seeing, TALKING_VM, telling, unpack, vmid } from './talking-vm.ts';

eachTestHasNode(TALKING_VM);
const SHOW: Call = ['file.show', { vmid, path, from: 'live' }];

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
])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, given));

test('an agent that cannot start a shell is named as the cause', () =>
  expectRefusal(SHOW, 'conflict: cannot start /bin/sh: Agent error: no memory', {
    'tools/qm': `[ $2 = cmd ] && exec echo {}; ${failing('Agent error: no memory')}`,
  }));
