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
  /** Our name of the cluster. */
  readonly name: string;
  /** `https://ovh1.example:8006`, several for fail-over. */
  readonly urls: readonly string[];
  /** `user@realm!id=secret`. */
  readonly token: string;
  readonly tls: Trust;
  readonly clock: Clock;
  readonly onEvent?: (event: ProxmoxEvent) => void;
  /** Network limits in real milliseconds, and how tasks are followed in the clock's. */
  readonly timings?: Partial<Timings>;
  readonly patience?: Partial<Patience>;
}

/** Connects to one Proxmox VE cluster. Throws Failed bad-input for an address, token or fingerprint that cannot be right; asks nothing yet. */
export function connectProxmox(options: ProxmoxOptions): ClusterConnection {
  const client = new Client(options);
  const names = new Map<number, string>();
  const looker = new RawReader(client, options.clock);
  return {
    name: options.name,
    reader: () => new View(client, options.clock, names),
    look: (endpoint, wish) => looker.look(endpoint, wish),
    lookEverywhere: (endpoint) => looker.lookEverywhere(endpoint),
    writer: new ClusterWriter(client, options.clock, { ...usualPatience, ...options.patience }),
    lookout: {
      now: (expected) => guestNow(client, expected),
      wasDestroyed: (spot, since) => wasDestroyed(client, spot, { intentAt: since, now: options.clock.now() }),
    },
    close: () => client.close(),
  };
}
