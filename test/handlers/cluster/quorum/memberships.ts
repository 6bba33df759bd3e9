import { worded } from '../../../../src/core/alerts/advice.ts';
import type { AlertReader, Incident } from '../../../../src/core/alerts/incident.ts';
import type { Membership } from '../../../../src/core/cluster/membership.ts';
import { countVotes } from '../../../../src/core/cluster/membership.ts';
import { noAlerts } from '../../../support/commands/call-command.ts';

/** Each number is the votes of one node, from ovh1 on. A node that is down has a minus. */
export function membershipOf(votes: readonly number[], more: Partial<Membership> = {}): Membership {
  const members = votes.map((own, index) => ({
    name: `ovh${index + 1}`,
    address: `10.0.0.${index + 1}`,
    id: index + 1,
    online: own >= 0,
    votes: Math.abs(own),
  }));
  const { expected, present, needed } = countVotes({ members, qdevice: more.qdevice, quorate: true });
  return {
    asked: 'ovh1',
    at: 0,
    members,
    expected,
    present,
    needed,
    quorate: present >= needed,
    votesKnown: true,
    cutOff: [],
    ...more,
  };
}
export function device(isConnected: boolean, votes = 1, stoppedOn?: string): Pick<Membership, 'qdevice'> {
  const usual = isConnected ? 'connected' : 'disconnected';
  const each = ['ovh1', 'ovh2', 'ovh3', 'ovh4'].map((node) => [node, node === stoppedOn ? 'stopped' : usual]);
  return { qdevice: { votes, connections: Object.fromEntries(each) } };
}
/** The sites are called A, B and C, and each digit is one of their nodes. */
export const sitesOf = (layout: string) =>
  layout
    .split(' ')
    .map((digits, index) => ({ name: 'ABC'.charAt(index), nodes: [...digits].map((digit) => `ovh${digit}`) }));
export const FOUR = [1, 1, 1, 1];

const lost = { kind: 'quorum-lost', incident: 'quorum', phase: 'opens', facts: { missingNodes: ['ovh2'] } };
const alert = { key: 'quorum', cluster: 'off', news: [{ ...lost, ...worded('NO quorum') }] } as unknown as Incident;
/** Quorum is lost for want of ovh2, whose absence the team has called expected. */
export const standbyAlerts: AlertReader = {
  ...noAlerts,
  list: async () => [alert],
  outcomes: async () => [{ question: 'guest-runs', state: 'unknown', why: '', isAccepted: true, awaitsQuorum: true }],
  exceptions: async () => [{ source: 'silence', node: 'ovh2', reason: 'standby', nodeBackFor: 0 }],
};
