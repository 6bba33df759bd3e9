import { test } from 'vitest';
import { eachTestHasNode, expectRefusal, failing, type Row } from '../scenario.ts';
import { FILE_IN_SNAPSHOT, KEPT, path, UNPACK, vmid } from './file-in-snapshot.ts';

eachTestHasNode(FILE_IN_SNAPSHOT);

// biome-ignore format: this is a table
test.each<Row>([
  ['no file is packed out of a tar that fails', { 'tools/tar': failing('I/O error') }, ['file.pack', { vmid, path, from: 's1' }], 'refused: I/O error'],
  ['no archive is unpacked where the name for the old file is taken', { [KEPT]: 'somebody else' }, UNPACK, 'conflict: is there already'],
])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, given));
