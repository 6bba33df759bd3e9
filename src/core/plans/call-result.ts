import type { Json } from '../basics/json.ts';

export interface CallResult {
  /** The id of the task that the call started, if it started one. */
  readonly upid?: string;
  /** One line that tells people what the call did. */
  readonly says?: string;
  /** Small facts for the result card, such as the name that a file got. They are stored with the step. */
  readonly result?: Json;
  /** The wanted state existed already. Nothing was changed, so there is nothing to undo. */
  readonly already?: boolean;
}

export interface ProbeAnswer {
  /**
   * What the probe found.
   * - `done`: the state is reached, and this run did it.
   * - `already`: the state is reached, but not by this run, or not provably.
   * - `absent`: the state is not reached.
   * - `running`: the bot's task (`upid`) still works on it.
   * - `partial`: this run has done half of it.
   * - `unknown`: it cannot be known now.
   */
  readonly state: 'done' | 'already' | 'absent' | 'running' | 'partial' | 'unknown';
  /** One short line that tells people what was checked and seen. */
  readonly evidence: string;
  /** What a failed task has left behind. People read it after the task's error. */
  readonly aftermath?: string;
  /** What a person should do about what is left half done. It may name a command as `{root}ct list`. */
  readonly next?: string;
  readonly upid?: string;
  /** The half that is done is a guest with the lock of a task that has ended. */
  readonly locked?: boolean;
  /** The call changes nothing when it is repeated, so sending it again confirms or completes it. */
  readonly again?: boolean;
  /** Small facts for the result card. They are stored with the step. */
  readonly result?: Json;
  /** The state is not reached yet, but Proxmox still works on it: HA has the order, or the sync runs. */
  readonly underWay?: boolean;
  /** The state is unknown, and no later probe can tell more. */
  readonly isFinal?: boolean;
  /** The state is absent, the call has had its time, and it is proved that nothing works on it. */
  readonly neverBegan?: boolean;
  /** The state is reached, but not quite as people expect. This text goes on the result card. */
  readonly warning?: string;
  /** Proxmox accepted the order and has given up. This is how its own attempt ended. */
  readonly gaveUp?: string;
  /** Proxmox's own error behind `gaveUp`. If it names a lock that will pass, the call is sent again. */
  readonly taskError?: string;
}
