import { createHash } from 'node:crypto';
import { describe, expect, test } from 'vitest';
import { maskPrintedEnd } from '../../../../src/core/text/printed-lines.ts';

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
