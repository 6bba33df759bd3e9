import { createHash } from 'node:crypto';
import { describe, expect, test } from 'vitest';
import { readChangeAnswer } from '../../../../adapters/ssh/writer.ts';
import { outputOfStep } from '../../../../src/core/plans/script-stop.ts';
import { maskPrintedEnd } from '../../../../src/core/text/printed-lines.ts';
import { NODE_VERBS } from '../../../../src/core/verbs/index.ts';
import { looseCall } from '../../../support/commands/node-run.ts';

const digest = (index: number, hash = 'sha512') => createHash(hash).update(String(index));
const linesOf = (count: number, line: (index: number) => string) => Array.from({ length: count }, (_, n) => line(n));
const keyLines = (count: number, width: number) => linesOf(count, (n) => digest(n).digest('base64').slice(0, width));
const JOURNAL = '2026-01-05T03:00:00+0000 app[71]: ';
const AFTER = ['Killed', 'cannot open /etc/ssl/private'];

describe('a long key that has lost its heading and has no end mark is masked', () => {
  describe.each([
    ['PEM', 64, ''],
    ['OpenSSH', 70, ''],
    ['the program base64', 76, ''],
    ['a block of YAML', 64, '    '],
    ['a journal', 70, JOURNAL],
  ])('in the lines of %s', (_, width, prefix) => {
    const key = [...keyLines(150, width), 'Zm9vYmFyMQ=='];
    const printed = (lines: readonly string[]) => lines.map((line) => prefix + line).join('\n');
    const leaked = (shown: readonly string[]) => key.filter((line) => shown.join().includes(line.slice(0, 10)));

    test.each([0, 7, 40, width + prefix.length - 1])('cut after %i characters', (lost) => {
      const shown = maskPrintedEnd({ text: printed([...key, ...AFTER]).slice(lost), cut: true });
      expect(shown).toEqual(['***secret-1***', ...AFTER.map((line) => prefix + line)]);
    });

    test('with the headers of the key before it, and lines of another program in between', () => {
      const headers = ['E KEY-----', 'Proc-Type: 4,ENCRYPTED', 'DEK-Info: AES-128-CBC,00', ''];
      const text = printed([...headers, ...key.toSpliced(100, 0, 'a client has left', 'and one more')]);
      expect(leaked(maskPrintedEnd({ text, cut: true }))).toEqual([]);
    });

    test('where the program was ended in the middle of a line', () => {
      const text = printed(key.slice(0, -1)).slice(5, -20);
      expect(maskPrintedEnd({ text, cut: true, wasInterrupted: true })).toEqual(['***secret-1***']);
    });

    test('where only its last lines were asked for', () => {
      expect(leaked(maskPrintedEnd({ text: printed(key.slice(-20)), cut: false }))).toEqual([]);
    });
  });
});

test.each(
  Object.entries({
    'bare checksums': linesOf(200, (n) => digest(n, 'sha256').digest('hex')),
    'checksums in capitals': linesOf(200, (n) => `SHA256 (${n}) = ${digest(n, 'sha256').digest('hex').toUpperCase()}`),
    'checksums in base64': linesOf(200, (n) => digest(n, n % 2 ? 'sha256' : 'sha512').digest('base64')),
    'checksums of npm': linesOf(200, (n) => `integrity sha384-${digest(n, 'sha384').digest('base64')}`),
    'public keys': keyLines(200, 68).map((key) => `ssh-ed25519 ${key}`),
    'a certificate': [...keyLines(200, 64), '-----END CERTIFICATE-----'],
    packages: linesOf(200, (n) => `Unpacking libPod${n}:amd64 (1.2-3) over (1.2-2) ...`),
    paths: linesOf(200, (n) => `/srv/Photos/${n}/`.padEnd(60 + (n % 20), 'Holidays/')),
    UPIDs: linesOf(200, (n) => `UPID:ovh1:000A1B2C:0123ABCD:67890ABC:vzdump:${100 + n}:root@pam:`),
  }),
)('the end of a long list of %s stays readable', (_, lines) => {
  const text = lines.join('\n');
  expect(maskPrintedEnd({ text, cut: false })).toEqual(lines);
  expect(maskPrintedEnd({ text: text.slice(9), cut: true }).slice(-140)).toEqual(lines.slice(-140));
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
    const output = { text: 'error cloning https://bob:HUNTER2x', bytes: 34, cut: false };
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
    return outputOfStep(
      readChangeAnswer(answer, looseCall({ cluster: 'off', node: 'ovh1', verb: 'script.run', args: {} })),
    );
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
