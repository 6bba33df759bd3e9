import { z } from 'zod';
import type { Observation } from '../../../../core/news.ts';
import { name, text } from '../../read.ts';
import { keep, nodeEndpoint, nodeQuestion, type Readings } from '../readings.ts';
import { type Labels, labelledNode, seeLabels } from './labels.ts';
import { disksIn, errorsIn, hasFailed, LIST, POOL, type PoolDisk, type Scrub, scrubIn } from './status.ts';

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
  const answer = seen.error?.includes('zfsutils-linux not installed') ? { status: 200, data: [] } : {};
  for (const pool of keep<Pool[]>(nodes, list, { ...seen, ...answer, endpoint }) ?? [])
    pool.status = before.find((one) => one.name === pool.name)?.status;
}

function seeStatus(pool: Pool, { status, data }: Observation): void {
  const read = status === 200 ? detail.safeParse(data).data : undefined;
  pool.isUnread = !read;
  if (!read) return;
  const scan = read.scan.slice(0, 300);
  const before = pool.status;
  pool.health = read.state;
  pool.status = {
    scan,
    damaged: errorsIn(read.errors) ?? before?.damaged ?? 0,
    disks: disksIn(read.children).filter((disk) => hasFailed(disk) || disk.hasErrors),
    scrub: (scan === before?.scan ? undefined : scrubIn(scan)) ?? before?.scrub,
  };
}
