import { test } from 'vitest';
import { breaking, eachTestHasNode, expectRefusal, type Row } from '../scenario.ts';
import { FILE_IN_SNAPSHOT, path, RESTORE } from './file-in-snapshot.ts';

eachTestHasNode(FILE_IN_SNAPSHOT);

// biome-ignore format: this is a table
test.each<Row>([
  ['nothing is restored that a container outside of vmids has too', { 'guests/200.conf': 'mp0: /$NODE/root/etc,mp=/srv\n' }, RESTORE, 'forbidden: another container has the same data'],
  ['nothing is restored while it is unknown who else has the data', breaking('opendir', 'guests'), RESTORE, 'unavailable: guests cannot be read'],
])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, given));

test('no file is moved away that the node has mounted over', () =>
  expectRefusal(RESTORE, 'refused: is a mount, or the source of one', {
    'machine/proc/self/mountinfo': `9 8 0:50 / $NODE/root${path} rw - tmpfs tmpfs rw\n`,
  }));
