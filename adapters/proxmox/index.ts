import type { Clock } from '../../src/core/clock.ts';
import type { ClusterConnection } from '../../src/core/cluster.ts';
import { Client, type ProxmoxEvent, type Timings } from './client.ts';
import { guestNow, wasDestroyed } from './guest-now.ts';
import { RawReader } from './raw-reader.ts';
import { View } from './reader.ts';
import { type Patience, usualPatience } from './tasks.ts';
import type { Trust } from './tls.ts';
import { ClusterWriter } from './writer.ts';

export type { ProxmoxEvent } from './client.ts';

export interface ProxmoxOptions {
  /** This is Bascule's name for the cluster. */
  readonly name: string;
  /** Each reads like `https://ovh1.example:8006`. With several, the next is asked when one fails. */
  readonly urls: readonly string[];
  /** The token reads `user@realm!id=secret`. */
  readonly token: string;
  readonly tls: Trust;
  readonly clock: Clock;
  readonly onEvent?: (event: ProxmoxEvent) => void;
  /** Network timeouts count real milliseconds. The pauses while a task is followed count those of `clock`. */
  readonly timings?: Partial<Timings>;
  readonly patience?: Partial<Patience>;
}

/**
 * This makes the connection to one Proxmox VE cluster, and asks nothing yet. It throws Failed (bad-input) for an
 * address, token or fingerprint that cannot be right.
 */
export function connectProxmox(options: ProxmoxOptions): ClusterConnection {
  const client = new Client(options);
  const guestNames = new Map<number, string>();
  const rawReader = new RawReader(client, options.clock);
  return {
    name: options.name,
    reader: () => new View(client, options.clock, guestNames),
    look: (endpoint, lookOptions) => rawReader.look(endpoint, lookOptions),
    lookEverywhere: (endpoint) => rawReader.lookEverywhere(endpoint),
    writer: new ClusterWriter(client, options.clock, { ...usualPatience, ...options.patience }),
    lookout: {
      now: (expected) => guestNow(client, expected),
      wasDestroyed: (spot, since) => wasDestroyed(client, spot, { intentAt: since, now: options.clock.now() }),
    },
    close: () => client.close(),
  };
}
