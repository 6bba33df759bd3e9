import type { GuestHistory, GuestRun } from '../../../../src/core/twins/history.ts';

export const MAC = 'bc:24:11:00:00:01';
export const OTHER_MAC = 'bc:24:11:00:00:02';
export const plugged = (mac = MAC) => ({ macs: [mac], connectedMacs: [mac] });
export const UNPLUGGED = { macs: [MAC], connectedMacs: [] };

/** A run that monitoring has noticed ten seconds after its start. */
export const ran = (from: number, until?: number, more: Partial<GuestRun> = {}): GuestRun => ({
  from,
  seenAt: from + 10,
  until,
  ...more,
});

export const wiki = (runs: GuestRun[], more: Partial<GuestHistory> = {}): GuestHistory => ({
  type: 'lxc',
  name: 'wiki',
  node: 'virt1',
  absentUntil: 0,
  runs,
  network: { ...plugged(), readAt: runs.at(-1)?.seenAt ?? 0 },
  ...more,
});

/** A copy that came by a restore at this time. */
export const restored = (at: number, runs: GuestRun[], more: Partial<GuestHistory> = {}): GuestHistory =>
  wiki(
    runs.map((run, index) => (index === 0 ? { ...run, isFirst: true } : run)),
    { absentUntil: at, restoredAt: at, ...more },
  );
