import type { CommandOffer } from '../../../src/core/chat/card.ts';
import type { Guest } from '../../../src/core/cluster/cluster.ts';
import type { ReadContext } from '../../../src/core/commands/command.ts';
import type { FilePath } from '../../../src/core/node-program/nodes.ts';
import type { FoundVersions } from '../versions/find.ts';
import { damageOfVersion, isUnopened, type Row } from '../versions/version.ts';

export const versionOptions = (
  { vmid }: Pick<Guest, 'vmid'>,
  path: FilePath,
  from: string,
): CommandOffer['options'] => ({
  vmid: String(vmid),
  path: 'path' in path ? path.path : `base64:${path.pathBase64}`,
  from,
});

/** The buttons that bring one version back. `label` names it on a card that offers several. */
export function restoreOffers(options: CommandOffer['options'], isDeleted: boolean, label?: string): CommandOffer[] {
  const command = 'file restore';
  if (isDeleted) return [{ label: label ? `Put back ${label}` : 'Put back', command, options }];
  return [
    { label: label ? `Replace with ${label}` : 'Replace', command, options: { ...options, overwrite: 'yes' } },
    { label: label ? `Save a copy of ${label}` : 'Save a copy', command, options: { ...options, overwrite: 'no' } },
  ];
}

/** So many older contents get buttons. There may be many, and the newest are asked for most. */
const MAX_OFFERED = 2;

/**
 * The buttons compare and restore the newest older contents, and open each row that is not opened yet. Only
 * those of the likeliest version are shown at once, and the one that opens a backup which may hold a newer version.
 */
export function versionOffers(
  rows: readonly Row[],
  { guest, isDeleted = false, obstacle, failure }: FoundVersions,
  { path, mayReadContents }: { readonly path: FilePath; readonly mayReadContents: boolean },
  { mayRun, nodes }: ReadContext,
): readonly CommandOffer[] {
  const older = rows.filter(([{ source }, label]) => source !== 'live' && label !== '');
  // What is known to differ comes before what may not even hold the file.
  const offered = older
    .filter(([version]) => !damageOfVersion(version))
    .toSorted(([a], [b]) => Number(isUnopened(a)) - Number(isUnopened(b)))
    .slice(0, MAX_OFFERED);
  const hasCurrent = rows[0]?.[0].source === 'live';
  const canRestore = !obstacle && !failure && nodes.has(guest.node) && mayRun('file restore');
  const offers: CommandOffer[] = [];
  for (const row of older.filter((one) => offered.includes(one) || (isUnopened(one[0]) && !damageOfVersion(one[0])))) {
    const [version, rowLabel] = row;
    const label = older.length > 1 ? rowLabel : undefined;
    const options = versionOptions(guest, path, version.name);
    const ofRow: CommandOffer[] = [];
    if ((isUnopened(version) || version.type === 'directory') && mayRun('file show'))
      ofRow.push({ label: `Open ${rowLabel}`, command: 'file show', options });
    else if (mayReadContents && hasCurrent)
      ofRow.push({ label: label ? `Compare ${label}` : 'Show difference', command: 'file show', options });
    if (canRestore && offered.includes(row)) ofRow.push(...restoreOffers(options, isDeleted, label));
    const isShown = ({ command }: CommandOffer) => row === offered[0] || (row === older[0] && command === 'file show');
    offers.push(...ofRow.map((offer): CommandOffer => (isShown(offer) ? offer : { ...offer, isInDetails: true })));
  }
  return [...offers, ...(obstacle?.offers ?? []).filter(({ command }) => mayRun(command))];
}
