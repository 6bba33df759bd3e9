import type { StoredVolume } from '../../../src/core/guest-settings.ts';
import { count, span } from '../../../src/core/text/format.ts';
import { attempt } from '../../parts/guests.ts';
import { free, type Holder, type Look, sum } from './holder.ts';

/** A month: what is older is rarely wanted, as long as there are newer ones. */
const OLD = 30 * 86_400;

/** The backups that one number has on a storage. */
export async function backupsOf(
  vmid: number | undefined,
  backups: readonly StoredVolume[],
  now: number,
  { context, guests, storage }: Look,
): Promise<readonly Holder[]> {
  const guest = guests.find((one) => one.vmid === vmid);
  // A backup server stores what is alike once, and prunes by its own rules.
  const shares = storage.type === 'pbs';
  const newestFirst = backups.toSorted((a, b) => b.at - a.at);
  // The newest three stay, however old they are: the newest alone may be damaged.
  const old = shares ? [] : newestFirst.slice(3).filter(({ at, protected: kept }) => at > 0 && !kept && now - at > OLD);
  const others = newestFirst.filter((one) => !old.includes(one));
  const isGone = !guest && vmid !== undefined ? await attempt(() => context.reader.vmidFree(vmid)) : undefined;
  const gone = isGone && 'value' in isGone && isGone.value;
  const label = guest
    ? `${vmid ?? 'a guest'} ${guest.name}`
    : gone
      ? `${vmid ?? 'a guest'}, which ${storage.shared ? 'is not in this cluster' : 'no longer exists'}`
      : `${vmid ?? 'unknown guests'}`;
  return [
    {
      what: `${count(others.length, 'backup')} of ${label}`,
      bytes: sum(others),
      ...(shares ? { upTo: true as const } : {}),
    },
    {
      what: `${count(old.length, 'old backup')} of ${label}`,
      bytes: sum(old),
      go: { why: `older than ${span(OLD)}, with ${others.length} newer ones`, type: free(old) },
    },
  ];
}
