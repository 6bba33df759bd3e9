import { z } from 'zod';

/** Why a test has only unpacked its backup. The plan, the result and the guest's record all read that from the intent. */

export const INIT_LINES_NEED_ROOT = 'its program needs a user or working folder that only root can restore';

const intentSchema = z.object({
  node: z.string(),
  lacksMemory: z.boolean().optional(),
  /** The keys of the settings that could not be taken from the copy. */
  tied: z.array(z.string()),
});

type UnstartedCopy = { readonly node: string; readonly lacksMemory?: boolean; readonly tied: readonly string[] };

export function whyNotStarted({ lacksMemory, node, tied }: UnstartedCopy): string {
  if (lacksMemory) return `${node} has too little free memory`;
  if (tied.length === 0) return INIT_LINES_NEED_ROOT;
  const shared = tied.map((key) => (key === 'hookscript' ? 'the hook script' : key));
  return `the copy would share ${shared.join(', ')} with the original`;
}

/** It is undefined for a stored test that does not say. */
export function whyStoredTestWasNotStarted(intent: unknown): string | undefined {
  const copy = intentSchema.safeParse(intent).data;
  return copy && whyNotStarted(copy);
}
