import type { OldDisk } from './judge.ts';

/** Words a time in epoch seconds. */
export type SayTime = (at: number) => string;

/** Says what these disks of one guest hold, in one sentence for each kind of data. */
export function describeOldDisks(disks: readonly OldDisk[], sayTime: SayTime): string {
  const byKind = Map.groupBy(disks, ({ holds }) => holds.kind);
  return [...byKind.values()].map((alike) => describeAlike(alike, sayTime)).join(' ');
}

function describeAlike(disks: readonly OldDisk[], sayTime: SayTime): string {
  const [first] = disks;
  if (!first) return '';
  const { holds, until, vmid } = first;
  const names = disks.map(({ volid }) => volid).join(', ');
  const [is, has, it] = disks.length > 1 ? ['are', 'have', 'them'] : ['is', 'has', 'it'];
  const ofData = until === undefined ? '' : ` of its data until ${sayTime(until)}`;
  switch (holds.kind) {
    case 'only-copy':
      return `${names} ${is} the ONLY COPY${ofData}: no backup holds ${it}.`;
    case 'last-hours': {
      const from = holds.since === undefined ? 'its backup' : sayTime(holds.since);
      const to = until === undefined ? 'on' : `until ${sayTime(until)}`;
      return `Only ${names} ${has} what it wrote from ${from} ${to}.`;
    }
    case 'maybe-newer':
      return `${names} may be newer than the last backup of ${vmid}, from ${sayTime(holds.since)}.`;
    case 'leftover':
      return `${names} stayed when ${vmid} was destroyed.`;
    case 'unknown':
      return `${names} may be the only copy${ofData}: it is unknown whether a backup holds ${it}.`;
  }
}
