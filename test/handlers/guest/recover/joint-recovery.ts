import { describeLeftOut } from '../../../../src/core/changes/joint-text.ts';
import type { ChangeCommand } from '../../../../src/core/commands/command.ts';
import { startStep } from '../../../../src/core/operations/guest/power.ts';
import type { LeftOutGuest } from '../../../../src/core/plans/left-out.ts';
import { joinMembers } from '../../../../src/core/plans/members.ts';
import { completePlan, type Plan } from '../../../../src/core/plans/plan.ts';
import type { RequestRecord } from '../../../../src/core/plans/request.ts';
import { nodeCall } from '../../../../src/core/verbs/call.ts';
import { requestCard } from '../../../../src/requests/cards/cards.ts';
import type { RequestCardContext } from '../../../../src/requests/cards/plan-card.ts';
import { commandNamed } from '../../../support/commands/call-command.ts';

/** The cards of a recovery of guests of pve2 on pve1, without a bot. It is Wednesday, 10:00. */

const NOW = Date.parse('2027-01-13T10:00Z');
const OLDER = [{ code: 'older-copy', says: 'It lacks data.' }] as const;

/** The guest is on shared storage, and its plan has two steps. */
export function recovery(vmid: number, intent: object = {}, risks: Plan['risks'] = []): Plan {
  const name = `g${vmid}`;
  const start = startStep({ type: 'lxc', node: 'pve1', vmid, name } as never);
  return completePlan({ name: 'ct recover', version: 1 }, 'off', {
    target: { kind: 'guest', id: String(vmid), vmid, name },
    title: `Start CT ${vmid} ${name} on pve1 instead of pve2`,
    intent: {
      from: 'pve2',
      to: 'pve1',
      proof: 'HA fenced it at 09:58',
      copy: null,
      replication: [],
      lock: null,
      ...intent,
    },
    risks,
    steps: [
      { ...start, name: 'end-receive', call: nodeCall({ cluster: 'off', node: 'pve1' }, 'receive.end', { vmid }) },
      {
        ...start,
        whileOff: { node: 'pve2', since: 0 },
        observes: { kind: 'old-copies', nodes: ['pve2'], vmids: [vmid] },
      },
    ],
  });
}

export const fromReplica = (vmid: number, age: number, intent: object = {}) =>
  recovery(vmid, { copy: NOW / 1000 - age, ...intent }, OLDER);
export const fromBackup = (vmid: number, age: number, intent: object = {}) =>
  recovery(vmid, { backup: 'b', at: NOW / 1000 - age, ...intent }, OLDER);

export const leftOut = (vmid: number, more: Partial<LeftOutGuest> = {}): LeftOutGuest => ({
  ...{ type: 'lxc', vmid, name: `g${vmid}`, why: `The whole reason of number ${vmid}`, nodes: ['pve2'] },
  ...more,
});

interface Circumstances extends Pick<Plan, 'leftOut' | 'notes'> {
  readonly state?: RequestRecord['state'];
  /** The journal's row of the start, for each guest that has begun. */
  readonly rows?: readonly object[];
  readonly audit?: readonly object[];
}

export function cardOfRecovery(plans: readonly Plan[], given: Circumstances = {}) {
  const { audit = [], leftOut, notes = describeLeftOut(leftOut), rows = [], state = 'waiting' } = given;
  const isPartial = leftOut ? leftOut.some(({ needless }) => !needless) : notes.length > 0;
  const plan = { ...plans[0], ...joinMembers(plans), title: 'Start them', leftOut, notes, isPartial };
  const steps = rows
    .flatMap((row) => [{}, row])
    .map((row, n) => ({ ...plan.steps[n], state: 'done', note: '', sent: 1, ...row }));
  const request = {
    id: 'r1',
    command: 'ct recover',
    requester: 'oscar',
    action: 'ct.recover',
    state,
    plan,
    options: {},
    note: '',
    left: [],
    votes: [],
  };
  const command = commandNamed('ct recover') as ChangeCommand;
  const scene = { steps, audit, root: '/pve ', zone: 'UTC', now: NOW, nameOf: String, verdict: { needs: [], why: '' } };
  return requestCard(
    { ...request, fingerprint: 'f', createdAt: NOW, expiresAt: NOW, actor: {} } as unknown as RequestRecord,
    { ...scene, command, commandNamed: () => command } as unknown as RequestCardContext,
  );
}
