import { expect, test } from 'vitest';
import { readingTokenFindings } from '../../../../src/cli/doctor/reading-token.ts';

test('doctor says of a reading token from an earlier release that it can delete backups, and how to end that', () => {
  const held = new Map([
    ['/', new Set(['Sys.Audit'])],
    ['/vms', new Set(['VM.Audit', 'VM.Backup'])],
    ['/storage/nas', new Set(['Datastore.AllocateSpace', 'Datastore.Audit'])],
  ]);
  const [finding] = readingTokenFindings('token', 'bascule@pve!watch=secret', held, true);
  expect(finding).toMatchObject({ state: 'warning', says: expect.stringContaining('can make and DELETE backups') });
  expect(finding?.remedy).toContain(
    "pveum acl delete /vms --roles BasculeBackups --tokens 'bascule@pve!watch'; pveum acl delete /storage/nas --roles BasculeBackupStorage --tokens 'bascule@pve!watch'",
  );
  expect(readingTokenFindings('token', 'bascule@pve!operate=secret', held, false)).toEqual([]);
});

test('a reading token may have the right that doctor names for node log', () => {
  const held = new Map([['/nodes', new Set(['Sys.Audit', 'Sys.Syslog'])]]);
  expect(readingTokenFindings('token', 'bascule@pve!watch=secret', held, true)).toMatchObject([{ state: 'ok' }]);
});
