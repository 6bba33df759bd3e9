import type { Guest, VisibleCluster } from '../../src/core/cluster.ts';
import { count } from '../../src/core/text/format.ts';

/** `104 mongodb and 2 other guests that you may not see`. With `most`, the rest of a long list is counted. */
export type Named = (guests: readonly Pick<Guest, 'vmid' | 'name'>[], most?: number) => string;

/** Guests that the asker may not see are counted, and never named. */
export async function guestNames(reader: Pick<VisibleCluster, 'guests'>): Promise<Named> {
  const seen = new Set((await reader.guests()).map(({ vmid }) => vmid));
  return (guests, most = guests.length) => {
    const visible = guests.filter(({ vmid }) => seen.has(vmid));
    const names = visible.slice(0, most).map(({ vmid, name }) => `${vmid} ${name}`.trim());
    const hidden = guests.length - visible.length;
    return new Intl.ListFormat('en-GB').format([
      ...names,
      ...(visible.length > most ? [`${visible.length - most} more`] : []),
      ...(hidden > 0 ? [`${count(hidden, names.length > 0 ? 'other guest' : 'guest')} that you may not see`] : []),
    ]);
  };
}
