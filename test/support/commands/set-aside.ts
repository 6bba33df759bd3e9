import type { KeptRecords } from '../../../src/core/store/kept-records.ts';
import { SET_ASIDE_RECORDS, type SetAside, setAsideKey } from '../../../src/core/store/set-aside.ts';

export const OLD_DISK = 'local-zfs:subvol-103-disk-7';

/** CT 103 was restored on ovh1, and ovh2 keeps its old disk. */
export const setAside = (parts: Partial<SetAside> = {}): SetAside => ({
  ...{ cluster: 'off', vmid: 103, type: 'lxc', name: 'robotoff', node: 'ovh2', digest: 'a'.repeat(40) },
  ...{ addresses: ['10.1.0.103'], volumes: [OLD_DISK], until: 1_795_000_000, isNumberHeld: false, mayGoHome: true },
  ...parts,
});

/** `at` is when they were written. */
export function keeping(records: readonly SetAside[], at = Date.now()): KeptRecords {
  const all = records.map((value) => ({ shelf: SET_ASIDE_RECORDS, key: setAsideKey(value), value, run: 'r-0', at }));
  return { entries: async (shelf) => (shelf === SET_ASIDE_RECORDS ? all : []), entry: async () => undefined };
}
