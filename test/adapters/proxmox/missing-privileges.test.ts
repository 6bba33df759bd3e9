import { expect, test } from 'vitest';
import { findLackingPrivileges } from '../../../adapters/proxmox/command-privileges.ts';
import { commands } from '../../../handlers/index.ts';

/** Rights of a token, without one of them. */
const without = (missing: string) => {
  const all = commands.flatMap(({ privileges = [] }) => privileges.flatMap((each) => each.privileges));
  return new Map([['/', new Set(all.filter((privilege) => privilege !== missing))]]);
};

test('a missing right is told with the commands that need it, by the names that people read', () => {
  const [lack] = findLackingPrivileges(without('VM.Snapshot'), commands, 9);
  expect(lack).toEqual({
    path: '/vms',
    privilege: 'VM.Snapshot',
    commands: ['clone', 'snapshot create', 'snapshot delete', 'snapshot extend', 'snapshot retention'],
  });
});

test.each([
  ['VM.Migrate', ['ct migrate', 'vm migrate', 'node drain', 'node return']],
  ['Sys.PowerMgmt', ['node reboot', 'node shutdown']],
  ['VM.Config.Memory', ['ct resize', 'vm resize', 'ct create']],
  ['VM.Backup', ['ct restore', 'vm restore', 'backup test', 'backup retention', 'storage space']],
])('without %s these are named: %s', (privilege, names) => {
  const lacking = findLackingPrivileges(without(privilege), commands, 9).flatMap((lack) => lack.commands);
  expect(lacking).toEqual(expect.arrayContaining(names));
});

test('a command that works without a right is not said to fail', () => {
  expect(findLackingPrivileges(without('Datastore.AllocateTemplate'), commands, 9)).toEqual([
    {
      path: '/storage',
      privilege: 'Datastore.AllocateTemplate',
      commands: ['ct create'],
      without: 'cannot download a missing template',
    },
  ]);
});
