import { z } from 'zod';
import { maybe, num } from '../../../../core/pve/answers/fields.ts';
import { name } from '../../read.ts';
import { nodeQuestion } from '../readings.ts';

/** Describes the pools as the node's kernel shows them, which it does even while `zpool` hangs. */

export const KERNEL_POOLS = 'txgs';

export const kernelPools = z.object({
  pools: z.array(
    z.object({
      name,
      health: name,
      /** The number of the transaction group that is being written out, which normally takes seconds. */
      syncing: maybe(num),
    }),
  ),
});

export const isOfKernel = (endpoint: string): boolean => nodeQuestion(endpoint)?.question === KERNEL_POOLS;
