import { z } from 'zod';
import type { Observation } from '../../../../core/news.ts';
import { maybe } from '../../../../core/pve/answers/fields.ts';
import { name, pathOf } from '../../read.ts';
import { diskName } from '../disk-mail.ts';
import { nodeQuestion } from '../readings.ts';
import { nameOf, type PoolDisk } from './disks.ts';

/** Serial number and bay of each disk. Somebody pulls the disk that a card names: better none than a wrong one. */

const label = z.object({
  /** Names that stay with the disk. */
  ids: z.array(name),
  /** Names that another disk may have tomorrow: `sdb`. */
  places: z.array(name),
  serial: maybe(name),
  bay: maybe(name),
});
type Label = z.output<typeof label>;

/** By node. */
export type Labels = Record<string, { readonly at: number; readonly disks: readonly Label[] }>;

const ofAgent = z.object({ disks: z.array(label) }).transform(({ disks }) => disks);
const known = maybe(name.refine((said) => said !== 'unknown'));
const ofApi = z.array(
  z.object({ devpath: name, by_id_link: known, wwn: known, serial: known }).transform(
    ({ devpath, by_id_link, wwn, serial }): Label => ({
      ids: [
        ...(by_id_link ? [diskName(by_id_link)] : []),
        ...(wwn ? [`${wwn.startsWith('0x') ? 'wwn' : 'nvme'}-${wwn}`] : []),
      ],
      places: [diskName(devpath)],
      // Of a SAS disk Proxmox gives the world wide name as its serial number.
      serial: serial === wwn?.replace(/^0x/, '') ? undefined : serial,
    }),
  ),
);

/** A dead disk is in no list, just when its label is needed: so many of them are remembered for a node. */
const MOST_GONE = 8;
/** Seconds for which a place is believed to hold the same disk. */
const FRESH = 600;

/** The node whose disks this endpoint lists. */
export function labelledNode(endpoint: string): string | undefined {
  const asked = nodeQuestion(endpoint);
  return asked?.question === 'disks' ? asked.node : /^\/nodes\/([^/]+)\/disks\/list$/.exec(pathOf(endpoint))?.[1];
}

export function seeLabels(labels: Labels, { endpoint, status, data, at }: Observation): void {
  const node = labelledNode(endpoint)!;
  const now = status === 200 ? (nodeQuestion(endpoint) ? ofAgent : ofApi).safeParse(data).data : undefined;
  if (!now) return;
  const ids = new Set(now.flatMap((disk) => disk.ids));
  const gone = (labels[node]?.disks ?? [])
    .filter((disk) => disk.ids.length > 0 && !disk.ids.some((id) => ids.has(id)))
    // Its bay may hold the new disk by now.
    .map((disk) => ({ ...disk, places: [], bay: now.some(({ bay }) => bay === disk.bay) ? undefined : disk.bay }));
  labels[node] = { at, disks: [...now, ...gone.slice(0, MOST_GONE)] };
}

/** `serial ZC11A2B3, bay 4`; undefined where neither is known. */
export function labelOf(labels: Labels[string] | undefined, disk: PoolDisk, at: number) {
  if (!labels) return undefined;
  const { state, was } = disk;
  const called = nameOf(disk);
  const isInPlace = !was && !/REMOVED|UNAVAIL/.test(state) && at - labels.at <= FRESH;
  const { serial, bay } =
    labels.disks.find(({ ids, places }) => ids.includes(called) || (isInPlace && places.includes(called))) ?? {};
  const place = bay && (/slot|bay/i.test(bay) ? bay : `bay ${bay}`);
  return [serial && `serial ${serial}`, place].filter(Boolean).join(', ') || undefined;
}
