import { expect, test } from 'vitest';
import { removeTokenLine, successorTokenScript } from '../../../adapters/proxmox/replace-token.ts';
import { Failed } from '../../../src/core/failure.ts';
import { runWithProgram } from '../../src/cli/init/token-programs.ts';
import { openTempFolder } from '../../support/temp-folder.ts';

test('a reading token that was deleted does not get the rights of its user', () => {
  const { folder } = openTempFolder();
  const script = successorTokenScript('pve', 'bascule@pve!watch', {
    takesUsersRights: false,
    setupScript: "sh <<'BASCULE_END'\necho usual\nBASCULE_END",
  });
  const acl = '[{"ugid":"bascule@pve","path":"/","roleid":"PVEAdmin"}]';
  const lists = { 'user list': '[{"userid":"bascule@pve"}]', 'user token list': '[]', 'acl list': acl };
  expect(runWithProgram(script, folder, 'pveum', lists).printed).toBe('usual\n');
  expect(() => runWithProgram(script, folder, 'pveum', { ...lists, 'acl list': 'broken' })).toThrow();
});

test('a token of a Backup Server keeps its rights', () => {
  const { folder } = openTempFolder();
  const { printed, calls } = runWithProgram(
    successorTokenScript('pbs', 'bot@pbs!look'),
    folder,
    'proxmox-backup-manager',
    {
      'user list-tokens': '[{"tokenid":"bot@pbs!look","expire":5}]',
      'user list': '[{"userid":"bot@pbs"}]',
      'acl list': '[{"ugid":"bot@pbs!look","path":"/datastore/a","roleid":"DatastoreAudit","propagate":false}]',
      'user generate-token': 'Result: {\n "value": "abc"\n}',
    },
  );
  expect(printed).toContain('\nbot@pbs!look-gen2:abc\n');
  expect(calls.slice(-2)).toEqual([
    'user generate-token bot@pbs look-gen2',
    'acl update /datastore/a DatastoreAudit --auth-id bot@pbs!look-gen2 --propagate 0',
  ]);
});

test('a token of a Backup Server loses its own rights before it is deleted', () => {
  const { folder } = openTempFolder();
  const acl = ['look', 'look-gen2'].map((name) => ({ ugid: `bot@pbs!${name}`, path: '/', roleid: 'Audit' }));
  const script = removeTokenLine('pbs', 'bot@pbs!look');
  const { calls } = runWithProgram(script, folder, 'proxmox-backup-manager', { 'acl list': JSON.stringify(acl) });
  expect(calls.slice(1)).toEqual([
    'acl update / Audit --auth-id bot@pbs!look --delete true',
    'user delete-token bot@pbs look',
  ]);
});

test.each(['a@pve!x;id', "a'@pve!x", '-a@pve!x', 'a@pve!x)'])('the id %s gets into no script', (id) => {
  expect(() => removeTokenLine('pve', id)).toThrow(Failed);
  expect(() => successorTokenScript('pve', id)).toThrow(Failed);
});
