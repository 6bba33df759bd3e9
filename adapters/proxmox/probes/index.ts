import type { Clock } from '../../../src/core/clock.ts';
import type { ProbeAnswer, Trace } from '../../../src/core/cluster.ts';
import { Failed, fail } from '../../../src/core/failure.ts';
import type { Probe } from '../../../src/core/plan.ts';
import type { Asker } from '../client.ts';
import { backupGone, backupJobKeeps, backupJobTakes, backupMade } from './backup.ts';
import { cephNoout } from './ceph.ts';
import { ctCreated, guestConfig, guestGone, guestRestored, guestRunning, guestTask } from './guest.ts';
import { haEntry } from './ha.ts';
import type { Timed } from './lookups.ts';
import { guestMoved } from './migration.ts';
import { nodePower } from './node.ts';
import { nodeEmpty } from './node-empty.ts';
import { guestReplaced, guestUnused } from './replaced.ts';
import {
  replicationDisabled,
  replicationExists,
  replicationGone,
  replicationRan,
  replicationRemoved,
  replicationStays,
} from './replication.ts';
import { diskSize, guestSettings } from './size.ts';
import { rolledBack, snapshotExists, snapshotGone } from './snapshot.ts';
import { templateThere } from './template.ts';

/**
 * A probe finds out what became of a call, and checks only once. Right after a lost answer nothing may be visible yet,
 * for any length of time (docs/internals/proxmox-behaviour.md). So `absent` is no proof, and the caller repeats or gives up.
 * A probe never throws for what Proxmox or the network does: it answers `unknown` then.
 */
export async function probe(client: Asker, clock: Clock, wanted: Probe, trace: Trace): Promise<ProbeAnswer> {
  try {
    return await runProbe(client, clock, wanted, { ...trace, now: clock.now() });
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    return { state: 'unknown', evidence: `${error.failure.what}: ${error.failure.why}`, silent: true };
  }
}

function runProbe(client: Asker, clock: Clock, wanted: Probe, trace: Timed): Promise<ProbeAnswer> {
  switch (wanted.kind) {
    case 'ct-created':
      return ctCreated(client, wanted, trace);
    case 'guest-restored':
      return guestRestored(client, wanted, trace);
    case 'guest-replaced':
      return guestReplaced(client, wanted, trace);
    case 'guest-unused':
      return guestUnused(client, wanted, trace);
    case 'guest-running':
      return guestRunning(client, wanted, trace);
    case 'guest-task':
      return guestTask(client, wanted, trace);
    case 'guest-gone':
      return guestGone(client, wanted, trace);
    case 'guest-config':
      return guestConfig(client, wanted);
    case 'guest-moved':
      return guestMoved(client, wanted, trace);
    case 'guest-settings':
      return guestSettings(client, wanted);
    case 'disk-size':
      return diskSize(client, wanted, trace);
    case 'template-there':
      return templateThere(client, wanted, trace);
    case 'node-power':
      return nodePower(client, clock, wanted, trace);
    case 'node-empty':
      return nodeEmpty(client, clock, wanted, trace);
    case 'replication-exists':
      return replicationExists(client, wanted, trace);
    case 'replication-gone':
      return replicationGone(client, wanted);
    case 'replication-removed':
      return replicationRemoved(client, wanted);
    case 'replication-stays':
      return replicationStays(client, wanted);
    case 'replication-disabled':
      return replicationDisabled(client, wanted);
    case 'replication-ran':
      return replicationRan(client, wanted, trace);
    case 'backup-made':
      return backupMade(client, wanted, trace);
    case 'backup-gone':
      return backupGone(client, wanted);
    case 'backup-job-takes':
      return backupJobTakes(client, wanted);
    case 'backup-job-keeps':
      return backupJobKeeps(client, wanted);
    case 'snapshot-exists':
      return snapshotExists(client, wanted, trace);
    case 'snapshot-gone':
      return snapshotGone(client, wanted, trace);
    case 'snapshot-rolled-back':
      return rolledBack(client, wanted, trace);
    case 'ha-entry':
      return haEntry(client, wanted, trace);
    case 'ceph-noout':
      return cephNoout(client, wanted.want);
    case 'node-verb':
    case 'book':
      return fail('internal', {
        what: 'nothing was looked at',
        why: `the API cannot tell what a probe of ${wanted.kind} asks for`,
        next: 'please report this',
        sent: 'no',
      });
  }
}
