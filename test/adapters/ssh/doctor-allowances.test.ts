import { describe, expect, test } from 'vitest';
import { checkAllowances, checkMounts } from '../../../adapters/ssh/doctor-allowances.ts';
import { nodeWriter, readChangeAnswer } from '../../../adapters/ssh/writer.ts';
import { systemClock } from '../../../src/core/clock.ts';
import { isPortablePattern, type ReportedAllowances } from '../../../src/core/node-program/node-allowances.ts';
import type { NodeProgramTransport } from '../../../src/core/node-program/nodes.ts';
import type { Json } from '../../../src/core/plans/plan.ts';
import { maskPrintedEnd } from '../../../src/core/text/printed-lines.ts';
import { NODE_VERBS } from '../../../src/core/verbs/index.ts';
import { looseCall } from '../../support/commands/node-run.ts';
import { EVERY_KIND_OF_ARGUMENT, listedScript } from './agent/listed-scripts.ts';

const { entry } = listedScript('purge', 'true', { args: EVERY_KIND_OF_ARGUMENT });
const wanted = { siteScripts: [entry], units: [{ guests: ['103'], restart: ['nginx'], log: [] }] };
const program = { version: '1.7.0', sha256: '', known: [], vmids: ['100-199'], sudo: false, jump: [] };
const verbs = ['script.run', 'unit.restart'];
const doctorSays = (listed: Partial<ReportedAllowances>, more = {}) =>
  checkAllowances('ovh1', { ...program, verbs, allowances: { ...wanted, faults: [], ...listed }, ...more }, wanted).map(
    ({ state, says }) => `${state}: ${says}`,
  );

test('doctor names each entry that is missing, stale, faulty or left over', () => {
  expect(doctorSays({})).toEqual(['ok: listed as in the config']);
  expect(doctorSays({ siteScripts: [], units: [] }, { verbs: ['script.run'] })).toEqual([
    'warning: script purge is missing; restart of nginx in 103 is missing; the verb unit.restart is not allowed',
  ]);
  expect(
    doctorSays({
      siteScripts: [
        { ...entry, sha256: '0', args: [] },
        { ...entry, name: 'old' },
      ],
    }),
  ).toEqual([
    'warning: script purge is listed with another text and other options; script old is still allowed, but not in the config',
  ]);
  expect(doctorSays({ faults: ['units[1] is not an object'] })[0]).toContain('units[1] is not an object');
  expect(doctorSays({}, { vmids: ['200'] })).toEqual(['warning: the node allows nothing in 103']);
  expect(doctorSays({}, { version: '1.6.0', allowances: undefined })[0]).toContain('they need 1.7.0');
});

test('doctor says nothing of them where there are none', () => {
  expect(checkAllowances('ovh1', { ...program, verbs: [] }, { siteScripts: [], units: [] })).toEqual([]);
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
  expect(done).toMatchObject({ state: 'done', log: [expect.stringContaining('password='), 'freed'] });
  expect(JSON.stringify(done)).not.toContain('hunter2');
  const late = await probe({ state: 'partial', evidence: '', answer: { ...answer, end: 'late', exit: null } });
  expect(late).toMatchObject({ state: 'partial', evidence: expect.stringContaining('it still ran after 5 s') });
  expect((await probe({ state: 'running', evidence: 'it still runs' })).state).toBe('unknown');
  expect((await probe({ state: 'done', evidence: '', answer: {} })).state).toBe('unknown');
});

test('the line through which a log was cut is left out, since it may hold the rest of a secret', () => {
  const output = { text: 'ter2hunter2\nready\n', bytes: 20_000, cut: true };
  expect(NODE_VERBS['unit.log'].schema.parse({ output })).toEqual({ lines: ['ready'], cut: true });
});

describe('wherever the last 16 KiB of an output begin, no secret is shown', () => {
  const body = (lines: number, indent = '') => `${indent}${'HUNTER2x'.repeat(8)}\n`.repeat(lines);
  const secrets = {
    'a value': `DB_PASSWORD=${'HUNTER2x'.repeat(8)}\n`,
    'a long key': `-----BEGIN PGP PRIVATE KEY BLOCK-----\n\n${body(200)}-----END PGP PRIVATE KEY BLOCK-----\n`,
    'a key in one line': `{"k":"-----BEGIN PRIVATE KEY-----${body(90).replaceAll('\n', '\\n')}-----END PRIVATE KEY-----"}\n`,
    'a key of PuTTY': `Private-Lines: 14\n${body(14)}`,
    'a block of YAML': `password: |\n${body(5, '  ')}`,
    'a variable of Kubernetes': '- name: DB_PASSWORD\n  value: HUNTER2x\n',
    'a Secret of Kubernetes': `data:\n${body(90, '  a: ')}kind: Secret\n`,
    'a login of OpenVPN': '<auth-user-pass>\nbob\nHUNTER2x\n</auth-user-pass>\n',
  };
  test.each(Object.entries(secrets))('of %s', (_, secret) => {
    for (const lost of [3, 14, Math.floor(secret.length / 2), secret.length - 40]) {
      const text = `${secret.slice(Math.max(lost, 1)).padEnd(16_378, `${'and so on '.repeat(20)}\n`)}\nready`;
      const lines = maskPrintedEnd({ text, cut: true });
      expect(lines.join('\n')).not.toContain('HUNTER2');
      expect(lines.at(-1)).toBe('ready');
    }
  });

  test.each(['', '\n'])('of one line that is longer, and it is not said to be empty', (end) => {
    const text = `${'HUNTER2x'.repeat(2048)}${end}`;
    expect(maskPrintedEnd({ text, cut: true })).toEqual([expect.stringContaining('a very long line is not shown')]);
  });

  test('of a script that was ended in the middle of a line', () => {
    const output = { text: 'cloning https://bob:HUNTER2x', bytes: 28, cut: false };
    const answer = { sha256: 'ab', end: 'late', exit: null, seconds: 5, output };
    const call = looseCall({ cluster: 'off', node: 'ovh1', verb: 'script.run', args: { name: 'purge', seconds: 5 } });
    expect(() => readChangeAnswer(answer, call)).toThrow('cloning https://bob:***secret-1***…');
  });

  test('of a key in a journal whose first lines were not asked for', () => {
    const key = `${body(3)}-----END PGP PRIVATE KEY BLOCK-----\nready`;
    const text = key.replaceAll(/^/gm, '2026-01-05T03:00:00+0000 app[71]: INFO ');
    const { lines } = NODE_VERBS['unit.log'].schema.parse({ output: { text, bytes: 400, cut: false } });
    expect(lines).toEqual(['***secret-1***-----END PGP PRIVATE KEY BLOCK-----', expect.stringContaining('ready')]);
  });
});

describe('the end of what a script printed is kept', () => {
  const outputOf = (text: string, cut = false) => {
    const answer = { sha256: 'ab', end: 'exit', exit: 0, seconds: 5, output: { text, bytes: 20_000, cut } };
    return readChangeAnswer(answer, looseCall({ cluster: 'off', node: 'ovh1', verb: 'script.run', args: {} })).log;
  };
  const key = `${'HUNTER2x'.repeat(8)}\n`.repeat(50);

  test.each(['', 'a\n-----BEGIN PRIVATE KEY-----\n'])('after a key near the cut, which becomes one line', (start) => {
    const rest = `${`${'step '.repeat(180)}\n`.repeat(14)}the cause\n`;
    const lines = outputOf(`${start}${key}-----END PRIVATE KEY-----\n${rest}`, true);
    expect(lines?.join()).not.toContain('HUNTER2');
    expect(lines).toHaveLength(15);
    expect(lines?.at(-1)).toBe('the cause');
  });

  test('after a progress bar, of which the last state is shown', () => {
    const bar = String.raw`7% 12MB/s\x0d`.repeat(1500);
    expect(outputOf(`${bar}disk full\n`, true)).toEqual(['… only the end of 20000 bytes', 'disk full']);
    expect(outputOf(`start\n${bar}ghp_${'a'.repeat(30)}\\x0d\nend\n`)).toEqual(['start', '***secret-1***', 'end']);
  });

  test('in lines that end with several returns, as through two terminals', () => {
    expect(outputOf('one\\x0d\\x0d\ntwo\\x0d\\x1b[0m')).toEqual(['one', 'two']);
  });

  test('in a long line', () => {
    expect(outputOf(`${'a'.repeat(1000)}the cause\n\nb\n`)).toEqual(['a'.repeat(1000), 'the cause', '', 'b']);
  });
});

test('checksums, base64 and complaints about /etc/passwd stay readable', () => {
  const lines = [
    `${'0123456789abcdef'.repeat(4)}  debian-13.qcow2`,
    'done: SHA256:nThbg6kXUpJWGl7E1IGOCspRomTxdCARLviKw6E5SY8 root@web',
    'QUJDREVGR0hJSktMTU5PUFFSU1RVVldYWVo=',
    'tar: ./etc/passwd: Cannot change ownership to uid 70000, gid 0: Invalid argument',
  ];
  expect(maskPrintedEnd({ text: lines.join('\n'), cut: false })).toEqual(lines);
});

test('neither colours, returns nor the times of a journal hide a secret from the masker', () => {
  const linesOf = (...printed: string[]) =>
    NODE_VERBS['unit.log'].schema.parse({ output: { text: printed.join('\n'), bytes: 200, cut: false } }).lines;
  expect(linesOf(String.raw`\x1b[1mpassword\x1b[0m=hunter2hunter2\x0d`)).toEqual(['password=***secret-1***']);
  const key = ['MIIEvQIBADANBgkq', 'hkiG9w0BAQEFAASC', '-----END PRIVATE KEY-----'];
  for (const lines of [
    key.map((line) => `2026-01-05T03:00:00+0000 app[71]: ${line}`),
    key.map((line) => String.raw`${line}\x0d`),
  ])
    expect(linesOf(...lines).join('\n')).not.toMatch(/MIIE|hkiG/);
});

test('only patterns that Perl reads in the same way are portable', () => {
  const portable = ['[a-z0-9.-]+', '^(?:www|api)\\.\\w{1,9}$', '[*+?]+', '[^/]+'];
  expect(portable.filter((pattern) => !isPortablePattern(pattern))).toEqual([]);
  const others = ['a)|(b', '(?=a)a', '\\p{L}', '[[:alpha:]]', '[^]', 'a{,3}', '\\1', 'é', '[\\s]'];
  expect(others.filter(isPortablePattern)).toEqual([]);
});

test('doctor names the mounts of a node and their faults, and misses the verb only where there are some', () => {
  const mounts = [{ name: 'data', source: '/tank', path: '/data', readOnly: false, shared: false, sha256: '' }];
  const check = (verbs: string[], lists: object) =>
    checkMounts('mounts', { ...program, verbs, allowances: { ...wanted, faults: [], ...lists } });
  expect(check([], {})).toEqual([]);
  expect(check(['ct.mount'], { mounts })).toMatchObject([{ state: 'ok', says: 'data (/tank)' }]);
  expect(check([], { mounts, faults: ['units[0] is not an object', 'mounts[1] has no valid name'] })).toMatchObject([
    { state: 'warning', says: 'mounts[1] has no valid name; the verb ct.mount is not allowed' },
  ]);
});
