import { expect, test } from 'vitest';
import { rankSpareBackups, readSpareSource } from '../../../../../handlers/guest/recover/on-spare/backup.ts';
import type { Backup } from '../../../../../src/core/backups/backups.ts';
import { type Failed, plainFailure } from '../../../../../src/core/failure.ts';
import { parseArchivedConfig } from '../../../../../src/core/pve/archived-guest.ts';
import type { Twin } from '../../../../../src/core/twins/twin.ts';
import {
  answering,
  contextOf,
  type Given,
  off,
  scenarioWith,
  storage,
  unanswered,
  world,
} from '../../../../support/commands/scenario.ts';
import { AT_HOME, CONTAINER, MAC } from './lost-host.ts';

const backup = (at: number, more: Partial<Backup> = {}): Backup => ({
  ...{ volid: `pbs:backup/ct/101/${at}`, storage: 'pbs', at, size: 1, vmid: 101, protected: false },
  ...more,
});

test.each<[string, Partial<Backup>, number[]]>([
  ['the home’s comes first', {}, [2, 1]],
  ['a damaged one is never taken', { verified: 'failed' }, [1]],
  ['one that has failed to unpack is never taken', { failedToUnpack: true }, [1]],
  ['the safety backup of an overwrite is never taken', { notes: 'safety-backup bascule:r-1' }, [1]],
  ['an unproven one comes last', { isUnproven: true }, [1, 2]],
  ['a VM’s is not the container’s', { volid: 'pbs:backup/vm/101/2' }, [1]],
  ['a stale twin’s is never taken', { twin: { maker: 'there', data: 'stale' } }, [1]],
  ['a standby copy’s is never taken', { twin: { maker: 'here', data: 'unsure' } }, [1]],
  ['nor that of an accepted twin', { twin: { maker: 'here', data: 'current', apartFrom: ['prod'] } }, [1]],
  ['that of an earlier stay on the spare counts', { twin: { maker: 'here', data: 'current' } }, [2, 1]],
])('as the newest backup, %s', (_, newest, order) => {
  expect(rankSpareBackups('lxc', [backup(1), backup(2, newest)], 'prod').map(({ at }) => at)).toEqual(order);
});

test('the approved backup stays, although a newer one has come', () => {
  expect(rankSpareBackups('lxc', [backup(1), backup(2)], 'prod', backup(1).volid)[0]?.at).toBe(1);
});

/** The backup of the lost guest 150, or of a guest with that number and the MAC address of another cluster or of none. */
const of = (whose: keyof typeof MACS, at: number, more: Partial<Backup> = {}) =>
  backup(at, { volid: `backups:backup/ct/150/${whose}`, storage: 'backups', vmid: 150, ...more });
const MACS = { prod: MAC, lab: 'BC:24:11:00:02:50', nobody: 'BC:24:11:00:03:50' };

const byMacAddress = answering({
  backupGuest: async (_node, volid) =>
    parseArchivedConfig(CONTAINER.replace(MAC, MACS[volid.split('/').at(-1) as keyof typeof MACS])),
  twinsOf: async ({ network }) =>
    (['prod', 'lab'] as const)
      .filter((cluster) => network.macs.includes(MACS[cluster].toLowerCase()))
      .map((cluster) => ({ cluster }) as Twin),
});

function read(backups: Backup[], ...given: Given[]) {
  const { everything } = contextOf(scenarioWith(world({ backups }), byMacAddress, ...given));
  return readSpareSource(AT_HOME, 'prod', everything);
}

test.each<[string, Backup, boolean]>([
  ['that of another guest with its number', of('nobody', 2), false],
  ['that of a third cluster’s guest', of('lab', 2), false],
  ['a damaged one, and says so', of('prod', 2, { verified: 'failed' }), true],
])('the spare takes the guest’s own backup before %s', async (_, newer, skipsNewer) => {
  expect(await read([of('prod', 1), newer])).toMatchObject({ backup: { at: 1 }, skipsNewer });
});

test('only the nodes that are up and have the storage can restore it', async () => {
  const { nodes } = await read([of('prod', 1)], off('ovh1'), storage('backups', { active: false }, 'ovh2'));
  expect(nodes).toEqual(['ovh3', 'ovh4']);
});

// biome-ignore format: this is a table
test.each<[string, Backup[], Given[], string]>([
  ['all backups are those of other guests', [of('nobody', 1), of('lab', 2)], [], 'conflict'],
  ['only other numbers have backups', [of('prod', 1, { vmid: 151 })], [], 'not-found'],
  ['the backup is on a node’s own storage', [of('prod', 1, { storage: 'local' })], [], 'not-found'],
  ['the storage is disabled', [of('prod', 1)], [storage('backups', { disabled: true })], 'not-found'],
  ['the storage is not active', [of('prod', 1)], [storage('backups', { active: false })], 'unavailable'],
  ['the storage does not answer', [of('prod', 1)], [unanswered('storedBackups')], 'unavailable'],
])('the spare has no source if %s', async (_, backups, given, kind) => {
  expect(await read(backups, ...given).catch((error: Failed) => plainFailure(error.failure))).toMatchObject({ kind });
});
