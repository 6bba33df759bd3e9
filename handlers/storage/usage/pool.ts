import { z } from 'zod';
import type { CardText } from '../../../src/core/chat/card.ts';
import type { ReadContext } from '../../../src/core/commands/command.ts';
import { asCode, cardText } from '../../../src/core/text/card-text.ts';
import { formatBytes } from '../../../src/core/text/format.ts';
import { answerOf, attempt } from '../../cluster/reading/attempt.ts';
import type { NodeStorage } from './row.ts';

/** A ZFS storage counts only its own data, so it may be 5 % full on a pool that other data sets have filled. */
export interface FullerPool {
  readonly name: string;
  readonly fullness: number;
}

const NOTICEABLY_FULLER = 0.05;
const MAX_NAMED = 3;

const DataSet = z.object({ name: z.string().max(200), bytes: z.number() });
const Holders = z.object({ pools: z.array(z.object({ name: z.string(), sets: z.array(DataSet) })) });

/** It is undefined unless the storage is known to lie on a pool that is fuller than itself. */
export async function readFullerPool(
  { node, storage }: NodeStorage,
  ownFullness: number,
  context: ReadContext,
): Promise<FullerPool | undefined> {
  if (storage.type !== 'zfspool') return undefined;
  const { reader } = context;
  const [datasets, pools] =
    answerOf(await attempt(() => Promise.all([reader.zfsPools(), reader.poolFill(node)]))) ?? [];
  const [configured = ''] = datasets?.get(storage.id)?.split('/') ?? [];
  // Proxmox names a storage after the pool that it makes with it.
  const name = pools?.has(configured) ? configured : storage.id;
  const fullness = pools?.get(name);
  if (fullness === undefined || fullness < ownFullness + NOTICEABLY_FULLER) return undefined;
  return { name, fullness };
}

export async function describeOtherDataSets(node: string, pool: string, context: ReadContext): Promise<CardText> {
  const { nodes } = context;
  const byHand = cardText`To see what else fills the pool, on ${node}: ${asCode('zfs list -o space')}`;
  // The name of a data set may be that of a guest.
  if (!nodes.has(node) || !(await context.seesAllGuests())) return byHand;
  const { holders } =
    answerOf(await attempt(() => nodes.systemFacts(node, { holders: { vmids: [], root: false } }))) ?? {};
  const pools = holders?.state === 'ok' ? Holders.safeParse(holders.facts).data?.pools : undefined;
  const largest = pools?.find(({ name }) => name === pool)?.sets.slice(0, MAX_NAMED) ?? [];
  if (largest.length === 0) return byHand;
  const names = largest.map(({ name, bytes }) => `${name} (${formatBytes(bytes)})`);
  return `Largest data sets that belong to no guest: ${names.join(', ')}.`;
}
