import type { Guest, VisibleCluster } from '../../src/core/cluster.ts';

/** `104 mongodb and others that you may not see`. With `most`, the rest of a long list is counted. */
export type Named = (guests: readonly Pick<Guest, 'vmid' | 'name'>[], most?: number) => string;

/** Guests that the asker may not see are neither named nor counted. */
export async function guestNames(reader: Pick<VisibleCluster, 'guests'>): Promise<Named> {
  const seen = new Set((await reader.guests()).map(({ vmid }) => vmid));
  return (guests, most = guests.length) => {
    const visible = guests.filter(({ vmid }) => seen.has(vmid));
    const names = visible.slice(0, most).map(({ vmid, name }) => `${vmid} ${name}`.trim());
    const hidden = `${names.length > 0 ? 'others' : 'guests'} that you may not see`;
    return new Intl.ListFormat('en-GB').format([
      ...names,
      ...(visible.length > most ? [`${visible.length - most} more`] : []),
      ...(visible.length < guests.length ? [hidden] : []),
    ]);
  };
}
