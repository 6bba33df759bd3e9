import { describe, expect, test } from 'vitest';
import { commands } from '../../handlers/index.ts';
import { BUILT_IN_ACTIONS, type PolicyAction } from '../../policies/index.ts';
import {
  describePolicyNeed,
  type PolicyQuestion,
  type PolicyResource,
  type PolicyVerdict,
} from '../../src/core/people/policy.ts';
import {
  ask,
  asksItself,
  judge,
  request,
  robotoff,
  someActions,
  tuesday,
  votesOf,
} from '../support/fakes/policy-questions.ts';

test.each([
  ['help', 'nobody'],
  ['whoami', 'nobody'],
  ['ct.start', 'olga'],
  ['ct.create', 'olga'],
  ['readonly.on', 'olga'],
  ['ct.destroy', 'ada'],
  ['audit.show', 'ada'],
  ['node.log', 'ada'],
])('%s is for the role of %s and higher ones', (action, lowest) => {
  const people = ['nobody', 'vera', 'olga', 'ada'];
  const isChange = action.startsWith('ct.');
  const resource = isChange ? robotoff : ({ type: 'Bot' } as const);
  const given = isChange ? { confirmed: true, typed: true, ...votesOf(1) } : {};
  const judged = judge({ actions: commands });
  const allowed = people.filter((who) => judged.decide(ask(who, action, resource, given)).answer !== 'denied');
  expect(allowed).toEqual(people.slice(people.indexOf(lowest)));
  expect(judged.allows(ask(lowest, action, resource, given))).toBe(true);
});

describe('deciding about requests', () => {
  test('nobody approves the reset of their own second factor, whoever asked for it', () => {
    const reset = (whose: string) =>
      request({ requester: 'vera', command: 'factor reset', action: 'factor.reset', person: whose });
    expect(judge().decide(ask('ada', 'approve', reset('ada'))).policies).toEqual(['common.own-factor']);
    expect(judge().decide(ask('ada', 'approve', reset('vera'))).answer).toBe('allowed');
  });

  test('nobody approves their own request, admins included, in any preset', () => {
    for (const preset of ['team', 'strict', 'solo', 'lead'] as const) {
      const verdict = judge({ preset }).decide(ask('ada', 'approve', request({ requester: 'ada' })));
      expect(verdict.answer).toBe('denied');
      expect(verdict.policies).toEqual(['common.own-request']);
      expect(verdict.why).toBe('You asked for this yourself; someone else has to approve it.');
    }
  });

  test.each(['approve', 'deny', 'break-glass.review'])('%s is for operators, not for viewers', (action) => {
    expect(['otto', 'vera'].map((who) => judge().allows(ask(who, action, request())))).toEqual([true, false]);
  });

  test('only admins may use the emergency override', () => {
    const mayOverride = (who: string) => judge().allows(ask(who, 'break-glass', request(), { secondFactor: true }));
    expect(['otto', 'ada'].filter(mayOverride)).toEqual(['ada']);
  });

  test('the requester does not review the override', () => {
    expect(judge().decide(ask('olga', 'break-glass.review', request())).policies).toEqual(['common.own-review']);
  });

  test('a request is cancelled by its requester or by an operator, not by a bystander', () => {
    for (const action of ['withdraw', 'run.cancel']) {
      expect(judge().allows(ask('vera', action, request({ requester: 'vera' })))).toBe(true);
      expect(judge().allows(ask('vera', action, request()))).toBe(false);
      expect(judge().allows(ask('otto', action, request()))).toBe(true);
      expect(judge().allows(ask('nobody', action, request({ requester: 'nobody' })))).toBe(false);
    }
  });
});

describe('read-only mode', () => {
  const frozen = { readonly: true, confirmed: true, typed: true, ...votesOf(5) };

  test('refuses every change and every approval, and no vote lifts it', () => {
    for (const { action, risk } of someActions.filter(({ risk }) => risk !== 'read' && risk !== 'control')) {
      const verdict = judge().decide(ask('ada', action, robotoff, { ...frozen, risk }));
      expect([verdict.answer, verdict.policies]).toEqual(['denied', ['common.read-only']]);
      expect(verdict.why).toContain('read-only mode');
    }
    expect(judge().allows(ask('ada', 'approve', request(), frozen))).toBe(false);
    expect(judge().allows(ask('ada', 'break-glass', request({ action: 'ct.stop' }), frozen))).toBe(false);
  });

  test('still lets people look, deny, withdraw, stop a run and end it', () => {
    for (const action of ['deny', 'withdraw', 'run.cancel']) {
      expect(judge().allows(ask('ada', action, request(), frozen))).toBe(true);
    }
    expect(judge().allows(ask('vera', 'ct.list', robotoff, frozen))).toBe(true);
    expect(judge().allows(ask('ada', 'readonly.off', { type: 'Bot' }, frozen))).toBe(true);
    expect(judge().allows(ask('olga', 'readonly.off', { type: 'Bot' }, frozen))).toBe(false);
  });
});

const cluster = { type: 'Cluster', cluster: 'ovh' } as const;
const lines = ({ needs }: PolicyVerdict) => needs.map((need) => describePolicyNeed(need));

describe.each(['team', 'strict', 'solo', 'lead'] as const)('preset %s', (preset) => {
  const judged = judge({ preset, actions: commands });
  const decide = judged.decide.bind(judged);

  test('a viewer sees neither who can log in nor what is written in files; an operator does', () => {
    for (const action of ['ssh.who', 'file.contents']) {
      expect(decide(ask('vera', action)).answer).toBe('denied');
      expect(decide(ask('olga', action)).answer).toBe('allowed');
      expect(decide(ask('ada', action)).answer).toBe('allowed');
    }
  });

  test('only an admin can ask to destroy, and must type the name, however many approve', () => {
    const given = { confirmed: true, secondFactor: true, ...votesOf(5) };
    expect(decide(ask('ada', 'ct.destroy', robotoff, given)).policies).toEqual(['common.destroys-typed']);
    expect(decide(ask('olga', 'ct.destroy', robotoff, given)).answer).toBe('denied');
  });

  test('key-drift ends keys that were taken away, and can do nothing else', () => {
    const sync = (codes: string[], who = 'key-drift', action = 'ssh.sync') =>
      decide(asksItself(who, action, robotoff, { riskCodes: codes, risk: 'disruptive' })).answer;
    expect(sync(['only-removals'])).toBe('allowed');
    expect(sync(['only-removals', 'stopped'])).toBe('allowed');
    expect(sync([])).toBe('denied');
    expect(sync(['stale-keys'])).toBe('denied');
    expect(sync(['only-removals'], 'snapshots')).toBe('denied');
    expect(sync(['only-removals'], 'key-drift', 'ssh.grant')).toBe('denied');
    expect(sync(['only-removals'], 'key-drift', 'ct.destroy')).toBe('denied');
  });

  test('snapshot-ends deletes only what has ended', () => {
    const answerTo = (action: string, riskCodes: string[]) =>
      decide(asksItself('snapshot-ends', action, robotoff, { riskCodes })).answer;
    expect(answerTo('snapshot.delete', ['ended', 'several-snapshots'])).toBe('allowed');
    expect([answerTo('snapshot.delete', []), answerTo('snapshot.rollback', ['ended'])]).toEqual(['denied', 'denied']);
  });

  test('ceph-noout unsets only what has ended without a disk down', () => {
    const answer = (action: string, code: string) =>
      decide(asksItself('ceph-noout', action, robotoff, { riskCodes: [code] })).answer;
    expect(answer('ceph.unset', 'ended')).toBe('allowed');
    expect(answer('ceph.unset', 'disks-down')).toBe('denied');
  });

  test('snapshots keeps snapshots, queued-grants gives what waited, and neither does the other’s work', () => {
    expect(decide(asksItself('snapshots', 'snapshot.keep')).answer).toBe('allowed');
    expect(decide(asksItself('queued-grants', 'snapshot.keep')).answer).toBe('denied');
    expect(decide(asksItself('backup-tests', 'backup.test')).answer).toBe('allowed');
    expect(decide(asksItself('backup-tests', 'ct.restore')).answer).toBe('denied');
    for (const action of ['ssh.grant', 'ssh.revoke', 'ssh.sync'])
      expect(decide(asksItself('queued-grants', action, robotoff, { riskCodes: ['queued'] })).answer).toBe('allowed');
    expect(decide(asksItself('queued-grants', 'ssh.revoke', robotoff, { riskCodes: [] })).answer).toBe('denied');
    expect(decide(asksItself('queued-grants', 'ssh.grant', robotoff, { riskCodes: ['sudo'] })).answer).toBe('denied');
    expect(decide(asksItself('snapshots', 'ssh.grant', robotoff, { riskCodes: ['queued'] })).answer).toBe('denied');
    expect(decide(asksItself('made-up', 'snapshot.keep')).answer).toBe('denied');
  });

  test('access-reconcile clears what is left of leases that are over, and ends no other', () => {
    const revoke = (codes: string[], who = 'access-reconcile', action = 'ssh.revoke') =>
      decide(asksItself(who, action, robotoff, { riskCodes: codes })).answer;
    expect(revoke(['ended', 'foreign-lines'])).toBe('allowed');
    expect(revoke([])).toBe('denied');
    expect(revoke(['ended'], 'key-drift')).toBe('denied');
    expect(revoke(['ended'], 'access-reconcile', 'ssh.grant')).toBe('denied');
  });

  test('a schedule looks, but not at the audit and not into files, and decides nothing', () => {
    expect(decide(asksItself('key-drift', 'guest.see')).answer).toBe('allowed');
    expect(decide(asksItself('key-drift', 'ssh.who')).answer).toBe('allowed');
    expect(decide(asksItself('key-drift', 'audit.show')).answer).toBe('denied');
    expect(decide(asksItself('key-drift', 'file.contents')).answer).toBe('denied');
    for (const action of ['approve', 'deny', 'withdraw', 'run.cancel', 'person.prove']) {
      expect(decide(asksItself('key-drift', action, request())).answer).toBe('denied');
      expect(decide(asksItself('key-drift', action, request({ requester: 'automation:key-drift' }))).answer).toBe(
        'denied',
      );
    }
  });

  test('in read-only mode schedules change nothing either', () => {
    const verdict = decide(asksItself('snapshots', 'snapshot.keep', robotoff, { readonly: true }));
    expect([verdict.answer, verdict.policies]).toEqual(['denied', ['common.read-only']]);
  });

  test('nobody becomes a schedule by being called like one', () => {
    const named = { id: 'automation:snapshots', roles: [] };
    expect(decide({ ...ask('x', 'snapshot.keep'), person: named }).answer).toBe('denied');
    expect(decide({ ...ask('x', 'snapshot.keep'), person: { id: 'snapshots', roles: ['viewer'] } }).answer).toBe(
      'denied',
    );
  });

  test('what a schedule may do unseen, a person may not', () => {
    const verdict = decide(ask('ada', 'snapshot.keep'));
    expect([verdict.answer, lines(verdict)]).toEqual(['needs', ['confirmation by the requester']]);
    expect(verdict.policies).toContain('common.nothing-unseen');
  });

  test('only who asked may prove, and a viewer may not ask', () => {
    expect(decide(ask('olga', 'person.prove', request({ requester: 'olga' }))).answer).toBe('allowed');
    expect(decide(ask('ada', 'person.prove', request({ requester: 'olga' }))).answer).toBe('denied');
    expect(decide(ask('vera', 'person.add', cluster)).answer).toBe('denied');
  });

  test('a proof links an account by itself, and helps with nothing else', () => {
    expect(decide(ask('olga', 'person.add', cluster, { proven: true })).answer).toBe('allowed');
    for (const action of ['ssh.grant', 'ct.start', 'ct.create', 'file.restore'])
      expect(decide(ask('olga', action, robotoff, { proven: true })).answer).toBe('needs');
    expect(decide(ask('ada', 'ct.destroy', robotoff, { proven: true })).answer).toBe('needs');
    expect(decide(ask('olga', 'person.add', cluster, { proven: true, readonly: true })).answer).toBe('denied');
  });

  const may = (roles: string[], action: string, more = {}) =>
    decide({ ...ask('somebody', action, cluster, more), person: { id: 'somebody', roles } }).answer;

  test('operators and up acknowledge, snooze and test with one click; viewers only look', () => {
    for (const action of ['alert.ack', 'alert.snooze', 'alert.test']) {
      const answers = [[], ['viewer'], ['operator'], ['admin']].map((roles) => may(roles, action));
      expect(answers).toEqual(['denied', 'denied', 'allowed', 'allowed']);
      expect(may(['operator'], action, { readonly: true })).toBe('allowed');
    }
    expect(may(['viewer'], 'alert.list')).toBe('allowed');
    expect(may([], 'alert.list')).toBe('denied');
  });

  test('a silence is confirmed by who asks', () => {
    for (const action of ['alert.silence', 'alert.unsilence']) {
      expect(may(['viewer'], action, { confirmed: true })).toBe('denied');
      expect(may(['operator'], action)).toBe('needs');
      expect(may(['operator'], action, { confirmed: true })).toBe('allowed');
    }
  });
});

/** Several commands may share an action. */
const actions = [...new Map(commands.map(({ action, risk }) => [`${action} ${risk}`, { action, risk }])).values()];
const changes = actions.filter(({ risk }) => risk === 'routine' || risk === 'disruptive' || risk === 'destructive');
const presets = ['team', 'strict', 'solo', 'lead'] as const;
const resources: readonly PolicyResource[] = [
  { type: 'Cluster', cluster: 'ovh' },
  { type: 'Node', cluster: 'ovh', node: 'ovh1' },
  robotoff,
  request({ requester: 'somebody' }),
  request({ requester: 'ada' }),
  { type: 'Bot' },
];
const everyRole = ['viewer', 'operator', 'admin', 'sre'];

function question(action: string, resource: PolicyResource, roles: readonly string[], over = {}): PolicyQuestion {
  return { person: { id: 'ada', roles }, action, resource, context: { ...tuesday, ...over } };
}

describe.each(presets)('preset %s', (preset) => {
  const { decide, allows } = bound(preset);

  test('no command that changes a cluster runs for any role when nobody has said yes', () => {
    expect(changes.length).toBeGreaterThan(0);
    for (const { action, risk } of changes) {
      for (const resource of resources) {
        for (const roles of [[], ...everyRole.map((role) => [role]), everyRole]) {
          const asked = question(action, resource, roles, { risk });
          expect(allows(asked), `${action} on ${resource.type} for ${roles}`).toBe(false);
          const verdict = decide(asked);
          expect(verdict.answer, `${action} on ${resource.type} for ${roles}`).not.toBe('allowed');
          expect(verdict.answer === 'needs' ? verdict.needs.length : 1).toBeGreaterThan(0);
          // Apart from the preset, the rule that is always on refuses as well.
          if (verdict.answer === 'needs') expect(verdict.policies).toContain('common.nothing-unseen');
        }
      }
    }
  });

  test('no command that changes a cluster runs in read-only mode, whoever has approved', () => {
    const plenty = {
      readonly: true,
      confirmed: true,
      typed: true,
      secondFactor: true,
      reason: 'because',
      approvers: 9,
    };
    const approvals = Object.fromEntries(everyRole.map((role) => [role, 9]));
    for (const { action, risk } of changes) {
      for (const resource of resources) {
        expect(decide(question(action, resource, everyRole, { ...plenty, approvals, risk })).answer).toBe('denied');
      }
    }
  });

  test('every command and every built-in action can be reached by an admin', () => {
    const reachable = ({ action }: PolicyAction): boolean =>
      resources.some((resource) => decide(question(action, resource, ['admin'])).answer !== 'denied');
    const out = [...actions, ...BUILT_IN_ACTIONS].filter((action) => !reachable(action)).map(({ action }) => action);
    // With one admin nobody could approve it: there the terminal is the way.
    expect([...new Set(out)]).toEqual(preset === 'solo' ? ['factor.reset'] : []);
  });

  test('emergency override without a second factor: with a chat account alone an admin overrides approvals to start or stop a guest, and for nothing else', () => {
    const breaks = (action: PolicyAction, secondFactor: boolean): boolean =>
      allows(question('break-glass', request({ requester: 'somebody', ...action }), ['admin'], { secondFactor }));
    const alone = new Set(changes.filter((action) => breaks(action, false)).map(({ action }) => action));
    expect([...alone].sort()).toEqual(
      ['ct', 'vm'].flatMap((guest) => ['reboot', 'shutdown', 'start', 'stop'].map((verb) => `${guest}.${verb}`)),
    );
    expect(changes.filter((action) => !breaks(action, true)).map(({ action }) => action)).toEqual(['factor.reset']);
  });

  test('a viewer changes nothing, not even with every approval', () => {
    const plenty = { confirmed: true, typed: true, approvers: 9, approvals: { operator: 9 } };
    for (const { action, risk } of changes) {
      for (const resource of resources) {
        expect(decide(question(action, resource, ['viewer'], { ...plenty, risk })).answer).toBe('denied');
      }
    }
  });
});

function bound(preset: (typeof presets)[number]) {
  const one = judge({ preset, actions, roles: { sre: { includes: ['operator'] } } });
  return { decide: one.decide.bind(one), allows: one.allows.bind(one) };
}
