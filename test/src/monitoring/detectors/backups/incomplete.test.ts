import { describe, expect, test } from 'vitest';
import { frozen, textOf } from './backup-runs.ts';

describe('files that the client of a Backup Server could not read', () => {
  const denied = 'INFO: failed to open file: "db": access denied';

  test.each([
    denied,
    'INFO: warning: stale file handle encountered while reading: "db"',
    'INFO: warning: file size shrunk while reading: "db", file will be padded with zeros!',
    'INFO: warning: file size increased while reading: "db", file will be truncated!',
  ])('are a warning that names them: %s', (line) => {
    expect(textOf('OK', ...frozen(201, line))).toMatch(/^Backup done with warnings.*\n.*incomplete: "db"/);
  });

  test.each(['INFO: skipping mount point: "proc"', 'INFO: warning: file vanished while reading: "tmp/a"'])(
    'do not include this: %s',
    (line) => expect(textOf('OK', ...frozen(201, line))).toMatch(/^Backup OK/),
  );

  test('are said to be more than the card of a failed run shows', () => {
    const many = [...'abcd'].flatMap((name, n) => frozen(201 + n, `WARN: ${name} is odd`));
    expect(textOf('job errors', ...many, 'ERROR: Backup of VM 209 failed - locked')).toContain('has more warnings');
  });

  test('are named although another guest failed', () => {
    const text = textOf('job errors', ...frozen(201, denied), 'ERROR: Backup of VM 202 failed - locked');
    expect(text).toContain('Warning for 201 erp: The backup is incomplete: "db"');
  });
});
