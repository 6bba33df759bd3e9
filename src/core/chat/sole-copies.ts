import type { SoleCopyClaim, WrittenData } from './claims.ts';

/** Dangers and cards declare with these which data a guest goes on without, and which is deleted. */

export const keptOn = (node: string, data: WrittenData): SoleCopyClaim => ({
  kind: 'sole-copy',
  fate: 'kept',
  node,
  ...data,
});

/** The words name the other copy of the guest, and not its node. */
export const keptByTwin = (data: WrittenData): SoleCopyClaim => ({ kind: 'sole-copy', fate: 'kept', ...data });

export const keptInBackup = (data: WrittenData): SoleCopyClaim => ({ kind: 'sole-copy', fate: 'backed-up', ...data });

export const deleted = (data: WrittenData): SoleCopyClaim => ({ kind: 'sole-copy', fate: 'deleted', ...data });

/** The words say that the guest will lack this, and not whether it exists elsewhere. */
export const lacking = (data: WrittenData): SoleCopyClaim => ({ kind: 'sole-copy', fate: 'lacking', ...data });
