import type { ReplicationMailMemory } from './mail.ts';

export interface ReplicationMemory extends ReplicationMailMemory {
  /** The list of all jobs was read at least once. From then on, a job that is not known is new. */
  begun: boolean;
  /** When that list was first read. */
  begunAt?: number;
  /** The enabled jobs of that list whose state no node had reported. */
  unreported?: { id: string; target?: string }[];
}
