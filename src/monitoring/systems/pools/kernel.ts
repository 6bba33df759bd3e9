import { z } from 'zod';
import { maybe, num } from '../../../core/pve/answers/fields.ts';
import { strictName } from '../../detectors/read-answers.ts';
import { parseNodeQuestion } from '../readings.ts';

/** Describes the pools as the node's kernel shows them, which it does even while `zpool` hangs. */

export const KERNEL_POOLS_QUESTION = 'txgs';

export const kernelPoolsAnswer = z.object({
  pools: z.array(
    z.object({
      name: strictName,
      health: strictName,
      /** The number of the transaction group that is being written out, which normally takes seconds. */
      syncing: maybe(num),
    }),
  ),
});

export const isKernelPoolsEndpoint = (endpoint: string): boolean =>
  parseNodeQuestion(endpoint)?.question === KERNEL_POOLS_QUESTION;
