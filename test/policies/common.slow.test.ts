import { describe, expect, test } from 'vitest';
import { commands } from '../../handlers/index.ts';
import { BUILT_IN_ACTIONS, type PolicyAction } from '../../policies/index.ts';
import type { PolicyQuestion, PolicyResource } from '../../src/core/people/policy.ts';
import { judge, request, robotoff, tuesday } from '../support/fakes/policy-questions.ts';

/** Several commands may share an action. */
const actions = [...new Map(commands.map(({ action, risk }) => [`${action} ${risk}`, { action, risk }])).values()];
const changes = actions.filter(({ risk }) => risk === 'routine' || risk === 'disruptive' || risk === 'destructive');
const presets = ['team', 'strict', 'solo'] as const;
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
