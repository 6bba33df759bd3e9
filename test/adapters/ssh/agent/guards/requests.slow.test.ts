import { chownSync } from 'node:fs';
import { expect, test } from 'vitest';
import {
  allowing,
  breaking,
  type Call,
  CT,
  eachTestHasNode,
  expectRefusal,
  FOLDER,
  failing,
  give,
  holdLock,
  link,
  node,
  type Row,
  resultOf,
  STOPPED,
  withMode,
} from '../scenario.ts';

/** The guards of every verb: the limits of a request, root's files, the locks, and a node that fails. */
eachTestHasNode({ ...STOPPED });

const vmid = 103;
const times = <Item>(count: number, item: Item): Item[] => Array(count).fill(item);
const facts = (question: string, args: unknown): Call => ['system.facts', { ask: { [question]: args } }];
const FEATURES: Call = ['ct.features', { vmid, nesting: true }];
const HELLO: Call = ['hello', {}];
const CONFIG = '$NODE/bascule-node.json';

// biome-ignore format: this is a table
test.each<Row>([
  ['a key file gets at most 200 lines at once', {}, ['ct.keys.set', { vmid, user: 'olga', marker: 'bascule:r', lines: times(201, 'x') }], 'bad-input: more than 200 lines'],
  ['a rule of HA has at most 200 guests', {}, ['ha.rule', { rule: 'web', guests: times(201, 'ct:103') }], 'bad-input: more than 200 guests'],
  ['at most 200 ports are awaited', {}, ['ct.ports', { vmid, wanted: times(201, 80) }], 'bad-input: more than 200'],
  ['at least one port is awaited', {}, ['ct.ports', { vmid, wanted: [] }], 'bad-input: names no port'],
  ['a path has at most 4000 bytes, however few characters they are', {}, ['file.stat', { vmid, from: 'live', path: '/üüü'.repeat(572) }], 'bad-input: longer than 4000 bytes'],
  ['a question has an object as its arguments', {}, facts('arc', []), 'bad-input: arc is not an object'],
  ['the space of at most 8 guests is read at once', {}, facts('filesystems', { vmids: times(9, vmid) }), 'bad-input: at most 8 guests'],
  ['the units of at most 100 containers are read at once', {}, facts('ctunits', { containers: times(101, { vmid, units: ['a'] }) }), 'bad-input: at most 100 objects'],
  ['at most 20 units of a container are read', {}, facts('ctunits', { containers: [{ vmid, units: times(21, 'a') }] }), 'bad-input: a list of 1 to 20'],
  ['a stop does not run a verb that cannot be stopped', {}, ['ct.features', FEATURES[1], 'stop'], 'bad-input: cannot be stopped'],
  ['the guest below a range is outside of it', allowing({ vmids: ['104-199'] }), FEATURES, 'forbidden: does not allow guest 103'],
  ['the guest above a range is outside of it', allowing({ vmids: ['100-102'] }), FEATURES, 'forbidden: does not allow guest 103'],
  ['a config that its group may write allows nothing', { 'bascule-node.json': withMode(0o664, () => {}) }, FEATURES, 'forbidden: can be written by others'],
  ['a config that is read only in part allows nothing', breaking('sysread', CONFIG), FEATURES, 'unavailable: cannot be read'],
  ['a config that fails when it is closed allows nothing', breaking('close', CONFIG), FEATURES, 'forbidden: cannot be read'],
  ['no lock is taken in a folder that others may write', { locks: withMode(0o757, FOLDER) }, FEATURES, "forbidden: not a folder of root's own"],
  ['no lock is taken in a folder that its group may write', { locks: withMode(0o775, FOLDER) }, FEATURES, "forbidden: not a folder of root's own"],
  ['no lock is taken through a linked folder', { locks: link('nodestate') }, FEATURES, "forbidden: not a folder of root's own"],
  ['a lock that is a link is not followed', { 'locks/ct-103': link('../planted') }, FEATURES, 'unavailable: no lock for ct-103'],
  ['a guest is not changed while another call holds its lock', { 'locks/ct-103': holdLock }, FEATURES, 'conflict: another call is changing ct-103'],
  ['a lock that fails at its end is told', breaking('close', 'locks/ct-103'), ['ct.features', FEATURES[1], 'dry-run'], 'unavailable: the lock of ct-103'],
  ['a guest whose config cannot be opened is not taken for one that is gone', { [CT]: link('103.conf') }, FEATURES, 'unavailable: 103.conf cannot be read'],
  ['a config of a guest that fails when it is closed is not believed', breaking('close', CT), FEATURES, 'unavailable: 103.conf cannot be read'],
  ['a container whose state is unknown is not taken for a stopped one', { 'tools/lxc-info': failing('no monitor') }, FEATURES, 'unavailable: its state cannot be read'],
  ['a node without a free pipe runs nothing', breaking('pipe'), FEATURES, 'unavailable: no pipe'],
  ['a node without a free process runs nothing', breaking('fork'), FEATURES, 'unavailable: no new process'],
  ['a node without a free pipe answers no question', breaking('pipe'), facts('arc', {}), 'unavailable: no pipe'],
  ['a node without a free process answers no question', breaking('fork'), facts('arc', {}), 'unavailable: no new process'],
  ['a program that cannot open itself tells no hash', breaking('sysopen', 'self.pl'), HELLO, 'unavailable: self.pl cannot be read'],
  ['a program that fails at its own end tells no hash', breaking('close', 'self.pl'), HELLO, 'unavailable: self.pl cannot be read'],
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
