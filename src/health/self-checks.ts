import type { Config } from '../config/schema.ts';
import type { Chat } from '../core/chat.ts';
import type { Clock } from '../core/clock.ts';
import type { ClusterConnection } from '../core/cluster.ts';
import type { DoctorFinding, SelfCheck } from '../core/doctor-finding.ts';
import type { PbsConnection } from '../core/pbs.ts';
import type { Store } from '../core/store.ts';
import { MINUTE } from '../core/time-units.ts';

export interface SelfCheckParts {
  readonly config: Config;
  readonly chats: readonly Chat[];
  readonly clusters: readonly ClusterConnection[];
  readonly pbs?: readonly PbsConnection[];
  readonly examineDisk?: () => readonly DoctorFinding[];
  readonly store: Store;
  readonly clock: Clock;
}

/** Lists the checks of `bascule doctor` whose result can change while the bot runs. */
export function selfChecks(parts: SelfCheckParts): SelfCheck[] {
  return [{ name: 'disk', every: MINUTE, look: async () => parts.examineDisk?.() ?? [] }];
}
