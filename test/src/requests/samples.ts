import { expect } from 'vitest';
import type { ChangedGuest } from '../../../src/core/changes/change.ts';
import { startStep } from '../../../src/core/operations/guest/power.ts';
import type { PolicyNeed } from '../../../src/core/people/policy.ts';
import type { Plan } from '../../../src/core/plans/plan.ts';
import type { RequestRecord, Vote } from '../../../src/core/plans/request.ts';
import { CT, requestOf, START } from '../runs/scripted.ts';

/** For tables of cases about requests: Alice asks in Slack to start CT 103, and a case says what differs from that. */

export const PLAN: Plan = requestOf([startStep(CT)], {
  ...{ command: 'ct start', version: 1, title: 'Start CT 103 web', intent: {} },
  ...{ target: { kind: 'guest', id: '103', name: 'web', vmid: 103 }, guards: [], observations: [], risks: [] },
}).plan;

export const PLACE = { platform: 'slack', channel: 'C000OPS' } as const;
export const actorOf = (id: string) => ({ platform: 'slack', id, name: id }) as const;

export const sample = (more: Partial<RequestRecord> = {}, plan: Partial<Plan> = {}): RequestRecord => ({
  ...{ id: 'r1', state: 'waiting', cluster: 'off', command: 'ct start', action: 'ct.start', risk: 'routine' },
  ...{ options: { vmid: '103' }, requester: 'alice', actor: actorOf('alice'), place: PLACE, fingerprint: 'f1' },
  ...{ plan: { ...PLAN, ...plan }, votes: [], createdAt: START, expiresAt: START + 3_600_000, left: [], note: '' },
  ...more,
});

export const vote = (person: string, kind: Vote['kind'] = 'approve', more: Partial<Vote> = {}) =>
  ({
    person,
    kind,
    actor: actorOf(person),
    place: PLACE,
    roles: ['operator'],
    fingerprint: 'f1',
    at: START,
    ...more,
  }) as Vote;

export const approvals = (need = 1, more: object = {}): PolicyNeed => ({
  ...{ kind: 'approvals', role: 'operator', have: 0, need },
  ...more,
});

export const guest = (vmid: number, more: Partial<ChangedGuest> = {}): ChangedGuest => ({
  ...{ ...CT, vmid, cluster: 'off', tags: [], protected: false, identity: 'mac', actions: [] },
  ...more,
});

export const matching = (patterns: readonly RegExp[]) => patterns.map((pattern) => expect.stringMatching(pattern));
export const label = ({ vmid }: ChangedGuest) => `#${vmid}`;
