import { KEPT_CONTENTS_RECORDS, type KeptContents } from '../../../src/core/old-disks/contents.ts';
import { judgeOldDisk } from '../../../src/core/old-disks/judge.ts';
import type { JudgedKeptDisks } from '../../../src/core/old-disks/read.ts';
import type { KeptRecords } from '../../../src/core/store/kept-records.ts';
import { SET_ASIDE_RECORDS, type SetAside, setAsideKey } from '../../../src/core/store/set-aside.ts';

export const OLD_DISK = 'local-zfs:subvol-103-disk-7';

/** CT 103 was restored on ovh1, and ovh2 keeps its old disk. */
export const setAside = (parts: Partial<SetAside> = {}): SetAside => ({
  ...{ cluster: 'off', vmid: 103, type: 'lxc', name: 'robotoff', node: 'ovh2', digest: 'a'.repeat(40) },
  ...{ addresses: ['10.1.0.103'], volumes: [OLD_DISK], until: 1_795_000_000, isNumberHeld: false, mayGoHome: true },
  ...parts,
});

/** `at` is when they were written. Each has the same `contents`. */
export function keeping(records: readonly SetAside[], at = Date.now(), contents?: KeptContents): KeptRecords {
  const all = records.map((value) => ({ shelf: SET_ASIDE_RECORDS, key: setAsideKey(value), value, run: 'r-0', at }));
  const ofContents = contents ? all.map((one) => ({ ...one, shelf: KEPT_CONTENTS_RECORDS, value: contents })) : [];
  return {
    entries: async (shelf) => [...all, ...ofContents].filter((one) => one.shelf === shelf),
    entry: async () => undefined,
  };
}

/** The judge's word on that record: the guest runs on ovh1, and only the disk has its last hours. */
export function judgedKept(parts: Partial<JudgedKeptDisks> = {}): JudgedKeptDisks {
  const { aside = setAside(), volids = [OLD_DISK], contents = { since: aside.until - 3600, unsaved: [] } } = parts;
  const { vmid, type, name } = aside;
  const guest = { vmid, type, name, node: 'ovh1', status: 'running', tags: [], template: false } as const;
  const disks = volids.map((volid) =>
    judgeOldDisk({ volid, aside, contents, otherCopy: 'guest', goneOn: parts.goneOn }),
  );
  return { aside, volids, unusedKeys: {}, contents, isRecorded: true, guest, disks, ...parts };
}
