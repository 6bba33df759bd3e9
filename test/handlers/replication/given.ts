import type { ReplicationJob, ReplicationState } from '../../../src/core/cluster/cluster.ts';
import { fourNodes, job, NOW } from '../../support/commands/fake-cluster-reader.ts';
import type { Given } from '../checks/tables/given.ts';

export const ago = (seconds: number): number => NOW / 1000 - seconds;

/** Changes the state of the job 103-0, which copied from ovh1 to ovh3 three minutes ago. */
export const state =
  (parts: Partial<ReplicationState>): Given =>
  ({ world }) => {
    world.states = world.states.map((one) => (one.id === '103-0' ? { ...one, ...parts } : one));
  };

/** Adds a sound job from ovh1 to ovh4. It stands first, so that code which takes the first job gets the wrong one. */
export const otherJob =
  (id: string, parts: Partial<ReplicationJob> = {}, itsState: Partial<ReplicationState> = {}): Given =>
  ({ world }) => {
    const added = job(id, 'ovh1', 'ovh4', parts);
    world.jobs.unshift(added);
    world.states.unshift({ ...fourNodes().states[0]!, id, guest: added.guest, target: added.target, ...itsState });
  };
