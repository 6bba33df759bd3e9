import { readReplicationJobStates } from '../../../handlers/replication/status/job-states.ts';
import { HOUR, MINUTE } from '../../../src/core/basics/time-units.ts';
import type { ReplicationJob, ReplicationState } from '../../../src/core/cluster/cluster.ts';
import type { ReadContext } from '../../../src/core/commands/command.ts';
import { cardTextAsString } from '../../../src/core/text/card-text.ts';
import { answerOf } from '../../support/commands/call-command.ts';
import { type CommandScenario, contextOf, typed } from '../../support/commands/command-cases.ts';
import { fourNodes, job, NOW } from '../../support/commands/fake-cluster-reader.ts';
import { copiedAt } from '../../support/commands/replication-times.ts';
import { type Given, itsJob, world } from '../../support/commands/scenario.ts';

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

export const theJob = typed({ job: '103-0' });
export const disabled = itsJob({ disabled: true });
export const LAST_COPY = 'Last copy: 3 min ago';
export const conflict = (why: RegExp) => ({ refused: 'conflict', what: /./, why, next: /./ });
export const needs = (node: string) => ({ refused: 'unavailable', what: /./, next: /./, nodes: [node] });
export const gone =
  (name: string): Given =>
  ({ world }) => {
    world.nodes = world.nodes.filter((node) => node.name !== name);
  };

export const ROOT = 'local-zfs:subvol-103-disk-0';
export const oldDisks = (id: string, ...vmids: number[]) =>
  world({
    contents: {
      [`ovh4/${id}`]: vmids.map((vmid, index) => ({
        vmid,
        volid: `${id}:subvol-${vmid}-disk-${index}`,
        content: 'rootdir',
        at: 0,
        size: 1,
        protected: false,
      })),
    },
  });

export const answerTo =
  (command: string) =>
  async ({ options, world, around }: CommandScenario) => {
    const card = await answerOf(command, options, world, around);
    return {
      nodes: undefined,
      lines: undefined,
      footer: undefined,
      ...card,
      hints: card.hints?.map(cardTextAsString),
      states: card.table?.rows.map((row) => row[1]),
    };
  };
export const HANGING = { running: true, lastTry: ago(HOUR), ...copiedAt(ago(HOUR + 5 * MINUTE)) };
export const REQUESTED = { lastTry: 0, nextSync: 300, ...copiedAt(ago(HOUR)) };
export const noJob = world({ jobs: [] });
export const noState = world({ states: [] });
export const broken = (method: string) => world({ broken: { [method]: 'timeout' } });

export const readStates = (scenario: CommandScenario) =>
  readReplicationJobStates(scenario.world.nodes, { reader: contextOf(scenario).reader } as ReadContext);
