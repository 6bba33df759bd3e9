import type { Check } from '../../src/core/changes/check.ts';
import { diskLimit } from './disk-limit.ts';
import { disksThere } from './disks-there.ts';
import { fileAccess } from './file-access.ts';
import { fileCopies } from './file-copies.ts';
import { lock } from './lock.ts';
import { nodeOnline } from './node-online.ts';
import { production } from './production.ts';
import { quorum } from './quorum.ts';
import { quorumMargin } from './quorum-margin.ts';
import { sizesFit } from './sizes-fit.ts';
import { sizesForHa } from './sizes-for-ha.ts';
import { vmLayout } from './vm-layout.ts';

/** What every plan passes, after its command has made it and again before its run. The first refusal is the one shown. */
export const checks: readonly Check[] = [
  // Whether anything can be changed now.
  quorum,
  nodeOnline,
  lock,
  disksThere,
  production,
  quorumMargin,

  // Whether it can run with new sizes.
  sizesFit,
  vmLayout,
  sizesForHa,
  diskLimit,

  // Whether a guest can run where it is put.

  // Who else depends on a guest or a node.

  // Which data is lost, now or later.

  // What a restore leaves out, and which addresses meet.

  // Who gets access.
  fileAccess,
  fileCopies,
];
