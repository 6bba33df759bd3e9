import { z } from 'zod';
import type { Observation } from '../../../../core/news.ts';
import { name, pathOf, rows } from '../../read.ts';
import { nodeQuestion } from '../readings.ts';
import type { Scene } from '../system.ts';
import { type Drive, idsOf, takeIn } from './drive.ts';
import { listedDrive, readSmart } from './smart.ts';
import { type Activity, seeActivity, wantsForActivity } from './stall-signs.ts';
import { driveKey, subjectOf, troubleOf } from './trouble.ts';

/** What is kept of each node's drives. Times are epoch seconds. */

export interface DrivesMemory {
  readonly nodes: Record<string, NodeDrives>;
  readonly activity: Record<string, Activity>;
  /** By key, what became of drives that had a trouble, until their alert has ended. */
  gone: Record<string, string>;
}

export interface NodeDrives {
  drives: Drive[];
  listedAt?: number;
  /** Why the last list could not be read. */
  unread?: string;
  isTroubled?: boolean;
  /** What the node program last said. Where it cannot tell, none counts as asleep. */
  asleep?: { readonly at: number; readonly devices: readonly string[] };
}

export const ASLEEP = 'asleep';

const DISKS = /^\/nodes\/([^/]+)\/disks\/(list|smart)$/;

export const wants = (endpoint: string): boolean =>
  DISKS.test(pathOf(endpoint)) || nodeQuestion(endpoint)?.question === ASLEEP || wantsForActivity(endpoint);

export function see(memory: DrivesMemory, seen: Observation, scene: Scene): void {
  const asked = nodeQuestion(seen.endpoint);
  const [, node = asked?.node, what = asked?.question] = DISKS.exec(pathOf(seen.endpoint)) ?? [];
  if (!node || (asked && what !== ASLEEP)) {
    seeActivity(memory.activity, seen, scene);
    return;
  }
  memory.nodes[node] ??= { drives: [] };
  if (what === 'list') seeList(memory, node, seen, scene);
  else if (what === 'smart') seeSmart(memory.nodes[node], seen);
  else memory.nodes[node].asleep = { at: seen.at, devices: sleepers.safeParse(seen.data).data?.asleep ?? [] };
}

const sleepers = z.object({ asleep: z.array(name) });

const whyOf = ({ error }: Observation): string => error?.slice(0, 200) ?? 'no answer that could be read';

function seeList(memory: DrivesMemory, node: string, seen: Observation, scene: Scene): void {
  const { endpoint, status, data, at } = seen;
  const known = memory.nodes[node]!;
  // A list of one type leaves out drives that are there.
  if (/[?&]type=/.test(endpoint)) return;
  const all = status === 200 ? rows(listedDrive, data) : [];
  const isWhole = status === 200 && Array.isArray(data) && data.length === all.length;
  known.unread = isWhole ? undefined : whyOf(seen);
  const listed = all.filter(({ parent }) => parent === undefined);
  const ids = idsOf(listed);
  const drives = listed.map(({ devpath: device, serial, model, type, smart }, n) => {
    const id = ids[n]!;
    const spins = type === 'ssd' || type === 'nvme' ? undefined : true;
    const drive = { listedAt: at, ...known.drives.find((one) => one.id === id), id, device, serial, model, spins };
    takeIn(drive, smart, at);
    return drive;
  });
  const missing = known.drives.filter(({ id }) => !ids.includes(id));
  known.drives = isWhole ? drives : [...drives, ...missing];
  if (!isWhole) return;
  known.listedAt = at;
  for (const drive of missing.filter((one) => troubleOf(node, one, scene))) {
    const successor = drives.find(({ device, listedAt }) => device === drive.device && listedAt === at);
    const fate = successor ? `was replaced by ${successor.serial ?? 'another'}` : 'was removed or has died';
    memory.gone[driveKey(node, drive)] = `${subjectOf(node, drive)}, which ${fate}`;
  }
}

function seeSmart(known: NodeDrives, seen: Observation): void {
  const [, query] = seen.endpoint.split('?');
  const device = new URLSearchParams(query).get('disk') ?? (known.drives.length === 1 && known.drives[0]?.device);
  if (!device) return;
  // A recording may hold the values of a drive without the list.
  if (known.listedAt === undefined && !known.drives.some((one) => one.device === device))
    known.drives.push({ id: device.replace('/dev/', ''), device, listedAt: seen.at });
  const drive = known.drives.find((one) => one.device === device);
  if (!drive) return;
  const smart = seen.status === 200 ? readSmart(seen.data) : undefined;
  drive.askedAt = seen.at;
  drive.unread = smart ? undefined : whyOf(seen);
  if (smart) takeIn(drive, smart, seen.at);
}
