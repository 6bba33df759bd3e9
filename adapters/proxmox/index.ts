import type { Clock } from '../../src/core/clock.ts';
import type { ClusterConnection } from '../../src/core/cluster/cluster.ts';
import { ProxmoxClient, type ProxmoxClientOptions } from './client.ts';
import {
  findLastStart,
  findNodeOfGuest,
  findOutdatedInList,
  hasLeftBackupLock,
  readGuestNow,
  wasGuestDestroyed,
} from './guest-now.ts';
import { answersAnywhere } from './hanging-entry.ts';
import { probedCluster } from './probe.ts';
import { RawReader } from './raw-reader.ts';
import { ProxmoxReader } from './reader.ts';
import { DEFAULT_TASK_POLLING, type TaskPolling } from './tasks.ts';
import { ProxmoxWriter } from './writer.ts';

export type { ProxmoxEvent } from './client.ts';

export interface ProxmoxOptions extends ProxmoxClientOptions {
  readonly clock: Clock;
  /** The pauses while a task is followed count the milliseconds of `clock`. */
  readonly patience?: Partial<TaskPolling>;
}

/**
 * This makes the connection to one Proxmox VE cluster, and asks nothing yet. It throws Failed (bad-input) for an
 * address, token or fingerprint that cannot be right.
 */
export function connectProxmox(options: ProxmoxOptions): ClusterConnection {
  const client = new ProxmoxClient(options);
  const rawReader = new RawReader(client, options.clock);
  const probed = probedCluster(client, options.clock);
  return {
    name: options.name,
    reader: (recallGuest) => new ProxmoxReader(client, options.clock, recallGuest),
    observe: (endpoint, lookOptions) => rawReader.look(endpoint, lookOptions),
    observeAllNodes: (endpoint) => rawReader.observeAllNodes(endpoint),
    balancedAddresses: (which) => rawReader.balancedAddresses(which),
    answersAnywhere: () => answersAnywhere(client),
    addressOf: (node) => rawReader.addressOf(node),
    gate: client.gate,
    whyLeaveAgentAlone: (node, vmid) => client.whyLeaveAgentAlone(node, vmid),
    writer: new ProxmoxWriter(client, options.clock, { ...DEFAULT_TASK_POLLING, ...options.patience }),
    guestLookup: {
      find: (expected) => readGuestNow(probed, expected),
      nodeOf: (vmid) => findNodeOfGuest(probed, vmid),
      findOutdatedInList: (vmids) => findOutdatedInList(probed, vmids),
      hasLeftBackupLock: (spot) => hasLeftBackupLock(probed, spot),
      lastStart: (spot, since) => findLastStart(probed, spot, { intentAt: since, now: options.clock.now() }),
      wasDestroyed: (spot, since) => wasGuestDestroyed(probed, spot, { intentAt: since, now: options.clock.now() }),
    },
    close: () => client.close(),
  };
}
