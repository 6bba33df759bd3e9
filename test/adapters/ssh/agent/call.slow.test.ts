import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { eachTestHasContainer, hello, node } from './container.ts';
import {
  breaking,
  type Call,
  CT,
  eachTestHasNode,
  expectRefusal,
  failing,
  link,
  type Row,
  STOPPED,
} from './scenario.ts';
import { openTestNode } from './test-node.ts';

eachTestHasContainer();

test.each([
  ['nothing', ''],
  ['no JSON', 'rm -rf /'],
  ['a list', '[]'],
  ['two objects', '{"v":1}{"v":1}'],
  ['bytes that are not UTF-8', Buffer.from([0x7b, 0x22, 0xff, 0x22, 0x3a, 0x31, 0x7d])],
  ['a nesting without end', '['.repeat(100_000)],
  ['another version', { ...hello, v: 2 }],
  ['a version in quotes', { ...hello, v: '1' }],
  ['no id', { ...hello, id: undefined }],
  ['an id that would forge a line in syslog', { ...hello, id: 'x\noutcome=ok' }],
  ['an id that is a path', { ...hello, id: '../../../../etc/passwd' }],
  ['a verb that does not exist', { ...hello, verb: 'ct.destroy' }],
  ['a verb that is the name of a function', { ...hello, verb: 'main' }],
  ['a mode that does not exist', { ...hello, mode: 'force' }],
  ['args that are a list', { ...hello, args: [] }],
  ['no args', { ...hello, args: undefined }],
  ['a field nobody knows', { ...hello, sudo: true }],
  ['an argument nobody knows', { ...hello, args: { vmid: 103 } }],
  ['a vmid in quotes', { ...hello, verb: 'ct.users', args: { vmid: '103' } }],
  ['a vmid with a fraction', { ...hello, verb: 'ct.users', args: { vmid: 103.5 } }],
  ['a vmid below 100', { ...hello, verb: 'ct.users', args: { vmid: 0 } }],
  ['a vmid too large', { ...hello, verb: 'ct.users', args: { vmid: 1e15 } }],
  ['a vmid that is an object', { ...hello, verb: 'ct.users', args: { vmid: { toString: 103 } } }],
  ['no vmid', { ...hello, verb: 'ct.users', args: {} }],
  ['a probe of what changes nothing', { ...hello, mode: 'probe' }],
])('a request with %s is bad input, and runs nothing', async (_, request) => {
  const { code, answer, stderr } = await node.call(request);
  expect(answer.ok).toBe(false);
  expect(answer.error.kind).toBe('bad-input');
  const { reason: _reason, ...always } = answer.error;
  expect(Object.keys(always).sort()).toEqual(['kind', 'next', 'what', 'why']);
  expect(code).toBe(2);
  expect(stderr).toBe('');
  expect(node.calls()).toEqual([]);
});

test('a request larger than 256 KiB is refused without being read to its end', async () => {
  const { code, answer } = await node.call(`{"v":1,"id":"${'x'.repeat(5_000_000)}"}`);
  expect([code, answer.error.kind]).toEqual([2, 'bad-input']);
  expect(answer.error.why).toContain('larger than 262144 bytes');
});

test('a request that never ends is given up', async () => {
  const slow = openTestNode({ requestWait: 1 });
  const { spawn } = await import('node:child_process');
  const harness = new URL('./harness.pl', import.meta.url).pathname;
  const settings = JSON.stringify({ requestWait: 1, config: join(slow.folder, 'bascule-node.json') });
  const child = spawn('/usr/bin/perl', ['-T', harness, join(slow.folder, 'bascule-node'), settings]);
  child.stdin.write('{"v":1,');
  let out = '';
  child.stdout.on('data', (text) => {
    out += text;
  });
  expect(await new Promise((resolve) => child.on('close', resolve))).toBe(2);
  expect(JSON.parse(out).error.why).toContain('did not end in time');
});

test('a request takes no arguments', async () => {
  const text = JSON.stringify(hello);
  writeFileSync(join(node.folder, 'request'), text);
  // Run as it is installed: sudoers allows no arguments, and the program itself takes none either.
  const ran = (() => {
    try {
      return execFileSync('/usr/bin/perl', ['-T', join(node.folder, 'bascule-node'), '--help'], { input: text });
    } catch (error) {
      return (error as { stdout: Buffer }).stdout;
    }
  })();
  expect(JSON.parse(String(ran)).error.why).toBe('it takes no arguments');
});

describe('guards', () => {
  eachTestHasNode({ ...STOPPED });

  const vmid = 103;
  const times = <Item>(count: number, item: Item): Item[] => Array(count).fill(item);
  const facts = (question: string, args: unknown): Call => ['system.facts', { ask: { [question]: args } }];
  const FEATURES: Call = ['ct.features', { vmid, nesting: true }];
  const HELLO: Call = ['hello', {}];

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
});
