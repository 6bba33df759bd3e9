import { expect, test } from 'vitest';
import { findByName } from '../../../../src/core/text/find-by-name.ts';

test('of two names that differ only in spelling, only the exact one is found', () => {
  const names = ['Fast', 'fast', 'local-zfs', 'local_zfs'];
  expect(['Fast', 'FAST', 'LOCAL_ZFS', 'localzfs'].map((typed) => findByName(names, typed, String))).toEqual([
    'Fast',
    undefined,
    'local_zfs',
    undefined,
  ]);
});

test('numbers that a separator keeps apart are not one number', () => {
  expect(findByName(['pve11'], 'pve1-1', String)).toBeUndefined();
  expect(findByName(['pve1-1'], 'pve11', String)).toBeUndefined();
  expect(findByName(['pve1-1', 'pve11'], 'PVE_1.1', String)).toBe('pve1-1');
});
