import { expect, test } from 'vitest';
import { pveSetupScript } from '../../../adapters/proxmox/setup-block.ts';
import { commands } from '../../../handlers/index.ts';
import { readPastedToken } from '../../../src/cli/init/pasted-token.ts';
import { withoutReplicationPrivileges } from '../../../src/core/operations/privileges.ts';
import { paste, SECRET } from './pasted-block.ts';

test('it makes a token with nothing but the roles that look', () => {
  const { stdout, calls } = paste(pveSetupScript([]));
  expect(readPastedToken(stdout)).toEqual({ token: `bascule@pve!watch=${SECRET}` });
  expect(calls).toContain('pveum user add bascule@pve --comment Bascule, the chat bot');
  const given = calls.filter((call) => call.startsWith('pveum acl'));
  expect(given).toEqual(
    [
      ['/', 'BasculeWatch'],
      ['/vms', 'BasculeAgents'],
    ].map(([path, role]) => `pveum acl modify ${path} --roles ${role} --users bascule@pve --tokens bascule@pve!watch`),
  );
});

test('run again, it leaves the token that is in use alone, and a role only gains', () => {
  const { stdout, calls } = paste(pveSetupScript([]), {
    users: ['bascule@pve'],
    tokens: ['watch', 'watch-2'],
    roles: 'BasculeWatch',
  });
  expect(readPastedToken(stdout)).toEqual({ token: `bascule@pve!watch-3=${SECRET}` });
  expect(calls.filter((call) => call.startsWith('pveum user add'))).toEqual([]);
  expect(calls).toContain(
    'pveum role modify BasculeWatch --append 1 --privs Datastore.Audit,Pool.Audit,SDN.Audit,Sys.Audit,VM.Audit',
  );
});

test('a role that somebody has let do more than look is neither given to a reading token nor changed', () => {
  const { calls } = paste(pveSetupScript([]), { roles: 'BasculeWatch', inRole: ['VM.Audit', 'VM.Backup'] });
  expect(calls.filter((call) => /BasculeWatch/.test(call) && call.startsWith('pveum'))).toEqual([
    'pveum role add BasculeWatch-watch --privs Datastore.Audit,Pool.Audit,SDN.Audit,Sys.Audit,VM.Audit',
    'pveum acl modify / --roles BasculeWatch-watch --users bascule@pve --tokens bascule@pve!watch',
  ]);
});

test('a token for changes gets its storage role also where an earlier reading token’s role would hide it', () => {
  const acl = [
    { path: '/storage/local', roleid: 'BasculeBackupStorage', ugid: 'bascule@pve' },
    { path: '/storage/other', roleid: 'BasculeBackupStorage', ugid: 'olga@pve' },
  ];
  const { calls } = paste(pveSetupScript(commands), { acl });
  expect(calls.filter((call) => call.startsWith('pveum acl modify /storage'))).toEqual(
    ['/storage', '/storage/local'].map(
      (path) => `pveum acl modify ${path} --roles BasculeStorage --users bascule@pve --tokens bascule@pve!operate`,
    ),
  );
  expect(calls.find((call) => call.startsWith('pveum role add BasculeOperate'))).toContain('VM.Backup');
});

test('a token for changes has only privileges that the version of the node knows', () => {
  const operate = (pve: string) =>
    paste(pveSetupScript(commands), { pve }).calls.findLast((call) => call.startsWith('pveum role add BasculeOperate'));
  expect(operate('9.2.11')).toContain('VM.Replicate');
  expect(operate('8.4.21')).toContain('VM.PowerMgmt');
  expect(operate('8.4.21')).not.toContain('VM.Replicate');
});

test.each([
  ['9.2.11', /VM\.Replicate/],
  ['8.4.21', /Datastore\.Allocate\b/],
])('before the bot has seen a site on %s, the block gives the right to replicate only to a cluster', (pve, right) => {
  const block = pveSetupScript(commands, false, commands.map(withoutReplicationPrivileges));
  const single = paste(block, { pve });
  expect(readPastedToken(single.stdout)).toHaveProperty('token');
  expect(single.calls.join('\n')).not.toMatch(right);
  expect(paste(block, { pve, nodes: ['a', 'b'] }).calls.join('\n')).toMatch(right);
});

test('on Proxmox VE 8 no token may ask guest agents, since that right is root in every VM there', () => {
  const { stdout, calls } = paste(pveSetupScript([]), { pve: '8.4.21' });
  expect(readPastedToken(stdout)).toHaveProperty('token');
  expect(calls.join('\n')).not.toMatch(/VM\.Monitor|GuestAgent/);
});

test('when Proxmox refuses a step, no line comes that could be pasted', () => {
  const { stdout, stderr } = paste(pveSetupScript([]).replace('pveum user token add', 'pveum-is-not-here'));
  expect(readPastedToken(stdout)).toHaveProperty('problem');
  expect(stderr).toContain('pveum-is-not-here: command not found');
});

test('on Proxmox VE 7 it says so, and makes nothing', () => {
  const { stderr, calls } = paste(pveSetupScript([]), { pve: '7.4-17' });
  expect(stderr).toMatch(/^Bascule needs Proxmox VE 8 or newer/m);
  expect(calls.filter((call) => call.startsWith('pveum'))).toEqual([]);
});
