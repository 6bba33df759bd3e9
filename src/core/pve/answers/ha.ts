import { z } from 'zod';
import { flag, maybe, name, num, text } from './fields.ts';

/** In `/cluster/ha/status/current`, `type` is quorum, master, fencing, lrm or service, and decides which fields are set. */
export const HaStatusRow = z.object({
  type: maybe(name),
  node: maybe(name),
  /** A text for people: `ovh1 (active, watchdog active, Tue Dec 22 19:28:03 2026)`. */
  status: maybe(text),
  timestamp: maybe(num),
  quorate: maybe(flag),
  'armed-state': maybe(name),
  resource_mode: maybe(name),
  'maintenance-requested': maybe(flag),
  'maintenance-request-queued': maybe(flag),
  sid: maybe(name),
  state: maybe(name),
  crm_state: maybe(name),
  request_state: maybe(name),
  failback: maybe(flag),
  'auto-rebalance': maybe(flag),
  group: maybe(name),
});
export type HaStatusRow = z.output<typeof HaStatusRow>;

/** A master or an LRM gives its state only in its `status`, as the first words in the brackets. */
export function stateInHaStatus(status = ''): string | undefined {
  return /\(([^,)]+)/.exec(status)?.[1];
}

/** `/cluster/ha/status/manager_status` holds maps by node or by service. Their entries are read one by one. */
export const HaManagerStatus = z.object({
  manager_status: z
    .object({
      timestamp: maybe(num),
      node_status: z.unknown().optional(),
      node_request: z.unknown().optional(),
      service_status: z.unknown().optional(),
      disarm: maybe(z.object({ mode: maybe(name), state: maybe(name) })),
    })
    .optional(),
  lrm_status: z.unknown().optional(),
  quorum: maybe(z.object({ quorate: maybe(flag) })),
});

export const HaLrmStatusEntry = z.object({ mode: maybe(name), state: maybe(name), timestamp: maybe(num) });

export const HaNodeRequestEntry = z.object({ maintenance: maybe(flag) });

export const HaServiceStatusEntry = z.object({
  node: maybe(name),
  target: maybe(name),
  maintenance_node: maybe(name),
  failed_nodes: maybe(z.array(name)),
});
