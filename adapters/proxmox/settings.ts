import type { z } from 'zod';
import type { GuestSettings, StoredVolume } from '../../src/core/cluster/guest-settings.ts';
import type { PendingSettingsAnswer, StorageContentAnswer } from '../../src/core/pve/answers/for-commands.ts';

/** A VM's memory is written as `4096` or `current=4096`. */
function normalise(key: string, value: string | undefined): string | undefined {
  return key === 'memory' ? value?.replace(/^current=/, '') : value;
}

/** `next` is null for a setting that goes away at the next start. */
export const guestSettingsFrom = (rows: z.output<typeof PendingSettingsAnswer>): GuestSettings =>
  new Map(
    rows.map(({ key, value, pending, delete: isRemoved }) => {
      const now = normalise(key, value);
      const next = isRemoved ? null : normalise(key, pending);
      return [key, { now, next }];
    }),
  );

export const storedVolumesFrom = (rows: z.output<typeof StorageContentAnswer>): readonly StoredVolume[] =>
  rows.map(({ volid, content = '', vmid, size = 0, used, ctime = 0, notes, protected: isProtected }) => ({
    volid,
    content,
    vmid,
    size,
    used,
    at: ctime,
    notes,
    protected: isProtected,
  }));
