import type { Check } from '../../src/core/changes/check.ts';
import { backupsEnd } from './backups-end.ts';
import { bindMounts } from './bind-mounts.ts';
import { canRunThere } from './can-run-there.ts';
import { diskLimit } from './disk-limit.ts';
import { disksOfOthers } from './disks-of-others.ts';
import { disksThere } from './disks-there.ts';
import { emptiedNode } from './emptied-node.ts';
import { failoverPrunes } from './failover-prunes.ts';
import { fileAccess } from './file-access.ts';
import { fileCopies } from './file-copies.ts';
import { fileSharers } from './file-sharers.ts';
import { gateway } from './gateway.ts';
import { haCanStart } from './ha-can-start.ts';
import { haState } from './ha-state.ts';
import { keptOff } from './kept-off.ts';
import { leavesGateway } from './leaves-gateway.ts';
import { lock } from './lock.ts';
import { newerDataCheck } from './newer-data.ts';
import { nodeBusy } from './node-busy.ts';
import { nodeMissed } from './node-missed.ts';
import { nodeOnline } from './node-online.ts';
import { nodeSpare } from './node-spare.ts';
import { oldDisks } from './old-disks.ts';
import { production } from './production.ts';
import { prunedBackups } from './pruned-backups.ts';
import { quorum } from './quorum.ts';
import { quorumMargin } from './quorum-margin.ts';
import { rawLines } from './raw-lines.ts';
import { restoredDisks } from './restored-disks.ts';
import { rootOnly } from './root-only.ts';
import { sameAddress } from './same-address.ts';
import { secondCopy } from './second-copy.ts';
import { sizesFit } from './sizes-fit.ts';
import { sizesForHa } from './sizes-for-ha.ts';
import { usedNumber } from './used-number.ts';
import { vmLayout } from './vm-layout.ts';
import { wayIn } from './way-in.ts';

/** Every plan passes these, after its command has made it and again before its run. The first refusal is the one shown. */
export const checks: readonly Check[] = [
  // Whether anything can be changed now.
  quorum,
  keptOff,
  nodeSpare,
  nodeBusy,
  nodeMissed,
  nodeOnline,
  lock,
  disksThere,
  haState,
  production,
  quorumMargin,

  // Whether it can run with new sizes.
  sizesFit,
  vmLayout,
  sizesForHa,
  diskLimit,

  // Whether a guest can run where it is put.
  emptiedNode,
  canRunThere,
  haCanStart,

  // Who else depends on a guest or a node.
  gateway,
  leavesGateway,
  wayIn,
  fileSharers,

  // Which data is lost, now or later.
  secondCopy,
  newerDataCheck,
  oldDisks,
  disksOfOthers,
  usedNumber,
  prunedBackups,
  failoverPrunes,
  backupsEnd,
  bindMounts,

  // What a restore leaves out, and which addresses meet.
  rootOnly,
  rawLines,
  restoredDisks,
  sameAddress,

  // Who gets access.
  fileAccess,
  fileCopies,
];
