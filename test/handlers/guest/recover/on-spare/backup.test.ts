import { expect, test } from 'vitest';
import { rankSpareBackups } from '../../../../../handlers/guest/recover/on-spare/backup.ts';
import type { Backup } from '../../../../../src/core/backups/backups.ts';

const backup = (at: number, more: Partial<Backup> = {}): Backup => ({
  ...{ volid: `pbs:backup/ct/101/${at}`, storage: 'pbs', at, size: 1, vmid: 101, protected: false },
  ...more,
});

test.each<[string, Partial<Backup>, number[]]>([
  ['the home’s comes first', {}, [2, 1]],
  ['a damaged one is never taken', { verified: 'failed' }, [1]],
  ['one that has failed to unpack is never taken', { failedToUnpack: true }, [1]],
  ['an unproven one comes last', { isUnproven: true }, [1, 2]],
  ['a VM’s is not the container’s', { volid: 'pbs:backup/vm/101/2' }, [1]],
  ['a stale twin’s is never taken', { twin: { maker: 'there', data: 'stale' } }, [1]],
  ['a standby copy’s is never taken', { twin: { maker: 'here', data: 'unsure' } }, [1]],
  ['that of an earlier stay on the spare counts', { twin: { maker: 'here', data: 'current' } }, [2, 1]],
])('as the newest backup, %s', (_, newest, order) => {
  expect(rankSpareBackups('lxc', [backup(1), backup(2, newest)]).map(({ at }) => at)).toEqual(order);
});

test('the approved backup stays, although a newer one has come', () => {
  expect(rankSpareBackups('lxc', [backup(1), backup(2)], backup(1).volid)[0]?.at).toBe(1);
});
