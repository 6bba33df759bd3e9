import { chownSync } from 'node:fs';
import { expect, test } from 'vitest';
import {
  allowing,
  breaking,
  type Call,
  eachTestHasNode,
  expectRefusal,
  FOLDER,
  give,
  holdLock,
  link,
  node,
  type Row,
  resultOf,
  STOPPED,
  withMode,
} from './scenario.ts';

eachTestHasNode({ ...STOPPED });

const vmid = 103;
const FEATURES: Call = ['ct.features', { vmid, nesting: true }];

// biome-ignore format: this is a table
test.each<Row>([
  ['no lock is taken in a folder that others may write', { locks: withMode(0o757, FOLDER) }, FEATURES, "forbidden: not a folder of root's own"],
  ['no lock is taken in a folder that its group may write', { locks: withMode(0o775, FOLDER) }, FEATURES, "forbidden: not a folder of root's own"],
  ['no lock is taken through a linked folder', { locks: link('nodestate') }, FEATURES, "forbidden: not a folder of root's own"],
  ['a lock that is a link is not followed', { 'locks/ct-103': link('../planted') }, FEATURES, 'unavailable: no lock for ct-103'],
  ['a guest is not changed while another call holds its lock', { 'locks/ct-103': holdLock }, FEATURES, 'conflict: another call is changing ct-103'],
  ['a lock that fails at its end is told', breaking('close', 'locks/ct-103'), ['ct.features', FEATURES[1], 'dry-run'], 'unavailable: the lock of ct-103'],
])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, given));

test.runIf(process.getuid?.() === 0)('no lock is taken in a folder of another account', async () => {
  await give({ locks: withMode(0o700, FOLDER) });
  chownSync(`${node.folder}/locks`, 1000, 0);
  await expectRefusal(FEATURES, "forbidden: not a folder of root's own");
});

test('both ends of a range are inside it, and the lock of another guest holds nothing up', async () => {
  await give({ ...allowing({ vmids: ['103-103'] }), 'locks/ct-104': holdLock });
  expect(await resultOf(...FEATURES)).toMatchObject({ changed: true });
});
