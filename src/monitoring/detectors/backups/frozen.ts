import type { DetectorWorld, News } from '../../../core/news.ts';
import { sentence } from '../../../core/text/format.ts';
import { guestName } from '../guest-names.ts';
import type { GuestBackup } from './vzdump-log.ts';

/**
 * Guests whose file systems a backup froze and could not thaw: what writes in them hangs, while Proxmox shows them as
 * running and the task may end OK (PVE 9.2).
 */

/** By vmid: when that backup ended, until a later one freezes and thaws it. True where the time is not known. */
export type Frozen = Record<number, number | true>;

const END = { kind: 'guest-up', severity: 'info', phase: 'ends' } as const;

export function frozenNews(
  frozen: Frozen,
  guests: readonly GuestBackup[],
  { node, at }: { readonly node: string; readonly at: number | undefined },
  world: Pick<DetectorWorld, 'guests'>,
): Omit<News, 'cluster'>[] {
  return guests.flatMap(({ vmid, name, type, result, notFrozen, notThawed, thawed }): Omit<News, 'cluster'>[] => {
    const called = name ?? world.guests[vmid]?.name;
    const guest = { vmid, ...(called ? { name: called } : {}), ...(type ? { type } : {}) };
    const common = { incident: `guest/${vmid}/frozen`, guest, node, ...(at === undefined ? {} : { at }) };
    // What was never frozen cannot be thawed; after a timeout nobody knows whether it was.
    if (notThawed !== undefined && (notFrozen === undefined || /timeout/i.test(notFrozen))) {
      const before = frozen[vmid];
      frozen[vmid] = at ?? true;
      const text = [
        `Guest may HANG since its backup: ${guestName(guest)} on ${node}`,
        'Its file systems were frozen and could not be thawed: programs that write wait.',
        sentence(notThawed),
        `Next: run on ${node}: qm guest cmd ${vmid} fsfreeze-thaw`,
      ].join('\n');
      return [{ kind: 'guest-locked', severity: 'critical', phase: before ? 'goes-on' : 'opens', text, ...common }];
    }
    const since = frozen[vmid];
    const isEarlier = typeof since === 'number' && at !== undefined && at < since;
    if (!since || isEarlier || result !== 'ok' || notFrozen !== undefined) return [];
    delete frozen[vmid];
    if (thawed)
      return [{ ...END, text: `${guestName(guest)} was frozen and thawed again in its last backup`, ...common }];
    const text = `whether ${guestName(guest)} hangs\nIts last backup went well, but did not freeze and thaw it.`;
    return [{ ...END, unseen: true, text, ...common }];
  });
}

/** One that was stopped or removed hangs no more, and is not well either. */
export function noLongerFrozen(
  frozen: Frozen,
  at: number,
  world: Pick<DetectorWorld, 'guests'>,
): Omit<News, 'cluster'>[] {
  return Object.keys(frozen).flatMap((key) => {
    const vmid = Number(key);
    const guest = world.guests[vmid];
    if (guest && guest.status !== 'stopped') return [];
    delete frozen[vmid];
    const text = `${guestName(guest ?? { vmid })}, which was ${guest ? 'stopped' : 'removed'}`;
    return [{ ...END, unseen: true, incident: `guest/${vmid}/frozen`, guest: { vmid }, at, text }];
  });
}
