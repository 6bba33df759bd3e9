import { z } from 'zod';
import type { Observation } from '../../../../core/news.ts';
import { maybe } from '../../../../core/pve/answers/fields.ts';
import { MINUTE } from '../../../../core/time-units.ts';
import { name, pathOf } from '../../read.ts';
import { diskName } from '../disk-mail.ts';
import { nodeQuestion } from '../readings.ts';
import { nameOf, type PoolDisk } from './disks.ts';

/**
 * Keeps the serial number and bay of each disk. Somebody pulls the disk that a card names, so no label is better than a
 * wrong one.
 */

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

const agentAnswer = z.object({ disks: z.array(label) }).transform(({ disks }) => disks);
const nameIfKnown = maybe(name.refine((value) => value !== 'unknown'));
const apiAnswer = z.array(
  z
    .object({ devpath: name, by_id_link: nameIfKnown, wwn: nameIfKnown, serial: nameIfKnown })
    .transform((disk): Label => {
      const { devpath, by_id_link, wwn, serial } = disk;
      const ids: string[] = [];
      if (by_id_link) ids.push(diskName(by_id_link));
      if (wwn) ids.push(wwn.startsWith('0x') ? `wwn-${wwn}` : `nvme-${wwn}`);
      // For a SAS disk Proxmox gives the world wide name as its serial number.
      const isWwn = serial === wwn?.replace(/^0x/, '');
      return { ids, places: [diskName(devpath)], serial: isWwn ? undefined : serial };
    }),
);

/** A dead disk is in no list just when its label is needed, so this many are remembered for each node. */
const MAX_GONE_DISKS = 8;
/** For this long a name such as `sdb` is believed to mean the same disk. */
const DEVICE_NAME_TRUSTED_FOR = 10 * MINUTE;

/** The node whose disks this endpoint lists. */
export function labelledNode(endpoint: string): string | undefined {
  const asked = nodeQuestion(endpoint);
  if (asked?.question === 'disks') return asked.node;
  return /^\/nodes\/([^/]+)\/disks\/list$/.exec(pathOf(endpoint))?.[1];
}

export function seeLabels(labels: Labels, { endpoint, status, data, at }: Observation): void {
  const node = labelledNode(endpoint);
  if (!node) throw new Error(`${endpoint} lists no disks`);
  if (status !== 200) return;
  const schema = nodeQuestion(endpoint) ? agentAnswer : apiAnswer;
  const listed = schema.safeParse(data).data;
  if (!listed) return;
  const ids = new Set(listed.flatMap((disk) => disk.ids));
  const gone = (labels[node]?.disks ?? [])
    .filter((disk) => disk.ids.length > 0 && !disk.ids.some((id) => ids.has(id)))
    // Its bay may hold the new disk by now.
    .map((disk) => ({ ...disk, places: [], bay: listed.some(({ bay }) => bay === disk.bay) ? undefined : disk.bay }));
  labels[node] = { at, disks: [...listed, ...gone.slice(0, MAX_GONE_DISKS)] };
}

/** Returns `serial ZC11A2B3, bay 4`, or undefined where neither is known. */
export function labelOf(labels: Labels[string] | undefined, disk: PoolDisk, at: number) {
  if (!labels) return undefined;
  const { state, was } = disk;
  const nameInPool = nameOf(disk);
  const isInPlace = !was && !/REMOVED|UNAVAIL/.test(state) && at - labels.at <= DEVICE_NAME_TRUSTED_FOR;
  const { serial, bay } =
    labels.disks.find(({ ids, places }) => ids.includes(nameInPool) || (isInPlace && places.includes(nameInPool))) ??
    {};
  const words: string[] = [];
  if (serial) words.push(`serial ${serial}`);
  if (bay) words.push(/slot|bay/i.test(bay) ? bay : `bay ${bay}`);
  return words.join(', ') || undefined;
}
