import { describe, expect, test } from 'vitest';
import { nodeWriter } from '../../../adapters/ssh/writer.ts';
import { systemClock } from '../../../src/core/clock.ts';
import type { NodeProgramTransport, NodeRequest, NodeRequestLimits } from '../../../src/core/node-program/nodes.ts';
import type { Json, NodeCall } from '../../../src/core/plans/plan.ts';
import { nodeCall as call, looseCall } from '../../support/commands/node-run.ts';
import { fastClock } from '../../support/fakes/bot-world.ts';
import { failureOf } from '../../support/fakes/failures.ts';
import { sshOf } from './scripted-transport.ts';

const send = (verb: string, answer: Json, onLog?: (line: string) => void) =>
  nodeWriter(
    sshOf(async () => answer),
    'off',
    fastClock,
  ).send(call(verb), 'r1', onLog);

// biome-ignore format: this is a table
const answers: [string, { readonly [field: string]: Json }, string, boolean, Json][] = [
  ['ct.user.ensure', { made: true, sudo: true, changed: true },   'account added, with sudo', false, null],
  ['ct.user.ensure', { made: false, sudo: false, changed: false }, 'account exists, without sudo', true, null],
  ['ct.user.remove', { removed: true, home: 'keep', changed: true }, 'account removed, home kept', false, null],
  ['ct.user.remove', { removed: false, home: 'keep', changed: false }, 'no such account', true, null],
  ['ct.keys.set',    { changed: true, lines: 2, replaced: 1 },    '2 key lines in place', false, null],
  ['jump.keys.set',  { changed: false, lines: 1 },                '1 key line in place', true, null],
  ['ct.quota',       { changed: true, disk: 'mp0', mib: 1024 },  'mp0 has 1024 MiB', false, null],
  ['ct.features',    { changed: true, features: 'nesting=1', restart: true }, 'features: nesting=1, from its next start on', false, { features: 'nesting=1', restart: true }],
  ['ct.features',    { changed: false, features: '', restart: false }, 'features: (none)', true, { features: '', restart: false }],
  ['ct.unlock',      { changed: true, evidence: 'a\u202eb' },     'a\\u{202E}b', false, null],
  ['ct.detach',      { changed: true, removed: ['dev0', 'hookscript'] }, 'removed from it: dev0, hookscript', false, null],
  ['ceph.noout', { on: true, changed: true },                     'noout is now set', false, null],
  ['node.maintenance', { on: true, changed: true },               'maintenance mode ordered on', false, null],
  ['node.maintenance', { on: false, changed: false },             'maintenance mode is already off', true, null],
  ['proxy.site',     { domain: 'a.org', https: true, changed: true }, 'nginx serves a.org with https', false, null],
  ['proxy.certificate', { domain: 'a.org', changed: false },      'a.org has its certificate', true, null],
  ['proxy.remove',   { domain: 'a.org', changed: true },          'nginx no longer serves a.org', false, null],
  ['backup.cover',   { job: 'nightly', changed: true },           'backup job nightly changed', false, null],
  ['backup.retention', { job: 'all', keep: 'keep-last=3', changed: false }, 'backup job all already kept keep-last=3', true, null],
  ['file.restore',   { restored: '/a.restored-1', kept: null, changed: true, undoUntil: 5 }, 'restored as /a.restored-1', false, { restored: '/a.restored-1', kept: null, undoUntil: 5 }],
  ['file.restore',   { restored: '/a', kept: '/b', changed: false, undoUntil: 5 }, 'restored as /a; the old one is now /b', false, { restored: '/a', kept: '/b', undoUntil: 5 }],
  ['file.undo',      { changed: true, back: '/a', aside: '/c' },  'the restored one is now /c, and /a is back', false, { back: '/a', aside: '/c' }],
  ['file.undo',      { changed: false, evidence: 'it was undone before' }, 'it was undone before', true, { back: null, aside: null }],
];

describe('an answer', () => {
  test.each(answers)('of %s %j is told', async (verb, answer, says, already, result) => {
    const told = await send(verb, { vmid: 103, newer: 1, ...answer });
    expect(told).toEqual({ says, ...(already ? { already } : {}), ...(result === null ? {} : { result }) });
  });

  test.each(answers)('of %s that cannot be read leaves a doubt, since it was done', async (verb) => {
    expect(await failureOf(send(verb, { changed: 'yes' }))).toMatchObject({ kind: 'in-doubt', sent: 'unknown' });
  });

  test('of a script tells the end of what it printed, made visible', async () => {
    const output = (text: string, cut = false) => ({ text, bytes: 99_999, cut });
    const long = 'y'.repeat(5000);
    const script = {
      sha256: 'aa',
      exit: 0,
      stdout: output(`${long}\na\u202e\tb\n${long}\n`, true),
      stderr: output(''),
    };
    const told = await send('ct.script', script);
    const printed = ['… only the end of 99999 bytes', 'a\\u{202E}  b', expect.stringMatching(/^y{999}…$/)];
    expect(told.result).toEqual({ sha256: 'aa', exit: 0, output: printed });
    const log: string[] = [];
    const failed = { ...script, exit: 7, stdout: output('admin / pw\n'), stderr: output('one\n+ echo root:pw\ntwo\n') };
    expect(await failureOf(send('ct.script', failed, (line) => log.push(line)))).toMatchObject({
      kind: 'refused',
      sent: 'refused',
      why: 'it ended with exit code 7:\ntwo',
    });
    expect(log).toEqual([]);
  });

  test.each([
    ['admin / pw\n', '', ''],
    ['admin / pw\n', '+ false\n', ''],
    ['', 'admin / pw\nE: no mirror\n', ':\nE: no mirror'],
    ['admin / pw\nMigration failed\nCleaning up\n', '', ':\nMigration failed'],
  ])('a failed setup that printed %j and %j shows its cause, but not its login', async (stdout, stderr, cause) => {
    const output = (text: string) => ({ text, bytes: text.length, cut: false });
    const failed = { sha256: 'aa', exit: 1, stdout: output(stdout), stderr: output(stderr) };
    expect(await failureOf(send('ct.script', failed))).toMatchObject({ why: `it ended with exit code 1${cause}` });
  });
});

describe('changes on the nodes', () => {
  test.each<[string, NodeCall]>([
    ['another cluster', call('ct.unlock', {}, { cluster: 'lab' })],
    ['a verb nobody knows', call('ct.destroy')],
    ['a verb that looks', call('ct.users')],
  ])('send nothing of %s', async (_what, foreign) => {
    const writer = nodeWriter(
      sshOf(() => Promise.reject(new Error('it was sent'))),
      'off',
      fastClock,
    );
    for (const sent of [writer.send(foreign, 'r1'), writer.probe(foreign, 'r1')])
      expect(await failureOf(sent)).toMatchObject({ kind: 'internal', sent: 'no' });
  });

  test('ask under the id of the run, for as long as the call may take', async () => {
    const asked: [NodeRequest, NodeRequestLimits][] = [];
    const writer = nodeWriter(
      sshOf(async (...one) => {
        asked.push(one);
        return { changed: true, lines: 1, state: 'done', evidence: 'x' };
      }),
      'off',
      fastClock,
    );
    await writer.send(call('ct.keys.set', { user: 'bob' }), 'r7');
    await writer.send(call('ct.keys.set', { user: 'bob' }, { seconds: 900 }), 'r7');
    await writer.probe(call('ct.keys.set', { user: 'bob' }), 'r7');
    await writer.probe(call('ct.keys.set', { user: 'bob' }, { seconds: 900 }), 'r7');
    expect(asked.map(([{ id, mode }, { seconds, looks }]) => [id, mode, seconds, looks])).toEqual([
      ['r7', 'run', 60, undefined],
      ['r7', 'run', 900, undefined],
      ['r7', 'probe', 60, true],
      ['r7', 'probe', 120, true],
    ]);
    expect(new Set(asked.map(([{ verb, args }]) => JSON.stringify([verb, args]))).size).toBe(1);
  });

  // biome-ignore format: this is a table
  test.each<[string, string, string, boolean | undefined]>([
    ['ct.keys.set',    'done',    'done',    undefined],
    ['ct.keys.set',    'absent',  'absent',  undefined],
    ['ct.user.remove', 'already', 'already', true],
    ['ct.user.ensure', 'partial', 'partial', true],
    ['ct.script',      'partial', 'partial', undefined],
    ['ct.script',      'unknown', 'unknown', undefined],
    ['file.restore',   'partial', 'unknown', undefined],
    ['file.restore',   'done',    'done',    undefined],
    ['ct.script',      'odd',     'unknown', undefined],
  ])('take %s probed as %s for %s', async (verb, state, meant, again) => {
    const writer = nodeWriter(sshOf(async () => ({ state, evidence: 'seen' })), 'off', fastClock);
    const told = await writer.probe(call(verb), 'r1');
    expect([told.state, told.again]).toEqual([meant, again]);
  });
});

test('a probe tells what the lost answer would have told', async () => {
  const call = looseCall({ cluster: 'off', node: 'ovh1', verb: 'script.run', args: { name: 'purge', seconds: 5 } });
  const probe = (told: Json) => {
    const ssh = { ask: async () => told } as unknown as NodeProgramTransport;
    return nodeWriter(ssh, 'off', systemClock).probe(call, 'run-1');
  };
  const output = { text: 'password=hunter2hunter2\nfreed\n', bytes: 30, cut: false };
  const answer = { sha256: 'ab', end: 'exit', exit: 0, seconds: 1, output };
  const done = await probe({ state: 'done', evidence: '', answer });
  expect(done).toMatchObject({ state: 'done', result: { output: [expect.stringContaining('password='), 'freed'] } });
  expect(JSON.stringify(done)).not.toContain('hunter2');
  const late = await probe({ state: 'partial', evidence: '', answer: { ...answer, end: 'late', exit: null } });
  expect(late).toMatchObject({ state: 'partial', evidence: expect.stringContaining('it still ran after 5 s') });
  expect(await probe({ state: 'running', evidence: 'it runs' })).toEqual({ state: 'unknown', evidence: 'it runs' });
  expect(await probe({ state: 'unknown', evidence: 'lost' })).toMatchObject({ state: 'unknown', isFinal: true });
  expect((await probe({ state: 'done', evidence: '', answer: {} })).state).toBe('unknown');
});
