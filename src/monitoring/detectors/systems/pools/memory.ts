import { z } from 'zod';
import type { Observation } from '../../../../core/news.ts';
import { name, text } from '../../read.ts';
import { keep, nodeEndpoint, nodeQuestion, type Readings } from '../readings.ts';
import { disksIn, type PoolDisk, unwellOf } from './disks.ts';
import { type Labels, labelledNode, seeLabels } from './labels.ts';
import { errorsIn, hasNoZfs, LIST, POOL, type Scrub, scrubIn, timeIn } from './status.ts';

/** What is kept of each node's pools. */

export interface Pool {
  readonly name: string;
  health: string;
  status?: {
    readonly scan: string;
    readonly damaged: number;
    /** Only those that are not well. */
    readonly disks: readonly PoolDisk[];
    /** ZFS forgets the last scrub when the next one, or a resilver, begins. */
    readonly scrub?: Scrub;
    /** Where no scrub is known: none has finished since this time, or ZFS would name it. */
    readonly unscrubbedSince?: number;
  };
  isUnread?: boolean;
}

export interface PoolsMemory {
  readonly nodes: Readings<Pool[]>;
  readonly labels: Labels;
  /** By node: its own program did not list the disks, so Proxmox is asked. */
  readonly unlabelled: Record<string, true>;
}

const list = z.array(z.object({ name, health: name }));
const detail = z.object({
  state: name,
  scan: text.default(''),
  errors: text.default(''),
  children: z.array(z.unknown()),
});

export const wants = (endpoint: string): boolean =>
  LIST.test(endpoint) || POOL.test(endpoint) || labelledNode(endpoint) !== undefined;

export function see(memory: PoolsMemory, seen: Observation): void {
  const [, node, called] = LIST.exec(seen.endpoint) ?? POOL.exec(seen.endpoint) ?? [];
  if (!node) seeDisks(memory, seen);
  else if (!called) seeList(memory, node, seen);
  else {
    const pool = memory.nodes[node]?.good?.facts.find((one) => encodeURIComponent(one.name) === called);
    if (pool) seeStatus(pool, seen);
  }
}

function seeDisks(memory: PoolsMemory, seen: Observation): void {
  seeLabels(memory.labels, seen);
  const node = nodeQuestion(seen.endpoint)?.node;
  if (node && seen.status === 200) delete memory.unlabelled[node];
  else if (node) memory.unlabelled[node] = true;
}

function seeList({ nodes }: PoolsMemory, node: string, seen: Observation): void {
  const endpoint = nodeEndpoint(node, 'pools');
  if (!nodeQuestion(endpoint)) return;
  const before = nodes[node]?.good?.facts ?? [];
  const answer = hasNoZfs(seen.error) ? { status: 200, data: [] } : {};
  for (const pool of keep<Pool[]>(nodes, list, { ...seen, ...answer, endpoint }) ?? [])
    pool.status = before.find((one) => one.name === pool.name)?.status;
}

function seeStatus(pool: Pool, { status, data }: Observation): void {
  const read = status === 200 ? detail.safeParse(data).data : undefined;
  pool.isUnread = !read;
  if (!read) return;
  const scan = read.scan.slice(0, 300);
  const before = pool.status;
  const scrub = (scan === before?.scan ? undefined : scrubIn(scan)) ?? before?.scrub;
  pool.health = read.state;
  pool.status = {
    scan,
    // What a suspended pool cannot read it counts as data errors.
    damaged: (read.state === 'SUSPENDED' ? undefined : errorsIn(read.errors)) ?? before?.damaged ?? 0,
    disks: unwellOf(disksIn(read.children, scan), before?.disks ?? []),
    scrub,
    unscrubbedSince: scrub ? undefined : (before?.unscrubbedSince ?? timeIn(scan)),
  };
}
