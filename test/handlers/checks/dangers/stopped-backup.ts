import type { Danger } from '../danger.ts';

/** Every stopped backup costs at least one guest its backup. */
export const danger: Danger = { arrange: () => undefined, said: /misses-backup/ };
