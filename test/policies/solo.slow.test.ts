import { expect, test } from 'vitest';
import { ask, judge, site } from '../support/fakes/policy-questions.ts';
import { answer, answersByRole, TYPED } from './preset-answers.ts';

test.each([
  ['ct.list', 'allowed', 'allowed', 'allowed'],
  ['ct.start', 'denied', 'confirmation', 'confirmation'],
  ['ct.create', 'denied', 'confirmation', 'confirmation'],
  ['ct.restore', 'denied', TYPED, TYPED],
  ['ssh.grant', 'denied', TYPED, TYPED],
  ['ct.destroy', 'denied', 'denied', TYPED],
])('%s is denied without a role; a viewer gets %s, an operator %s, an admin %s', (action, ...answers) => {
  expect(answersByRole('solo', action)).toEqual(['denied', ...answers]);
});

test.each<[string, string, object, string]>([
  ['olga', 'ct.start', { confirmed: true }, 'allowed'],
  ['olga', 'file.restore', {}, 'confirmation'],
  ['olga', 'file.restore', { riskCodes: ['overwrites'] }, TYPED],
  ['olga', 'ssh.revoke', {}, 'confirmation'],
  ['olga', 'ssh.revoke', { riskCodes: ['others-access'] }, TYPED],
  ['ada', 'person.add', {}, TYPED],
  ['ada', 'person.add', { confirmed: true, typed: true }, 'allowed'],
  ['ada', 'ct.destroy', { confirmed: true }, TYPED],
  ['ada', 'ct.destroy', { confirmed: true, typed: true }, 'allowed'],
])('with the preset solo, %s asks for %s with %j: %s', (who, action, given, expected) => {
  expect(answer('solo', who, action, given)).toBe(expected);
});

test('a site’s own policies still apply with the preset solo', () => {
  const rule = `@id("site.prod") forbid (principal is Person, action in Action::"changes", resource is Guest)
    when { resource.tags.contains("prod") } unless { context.approvals.sre >= 2 };`;
  const solo = judge({
    preset: 'solo',
    roles: { sre: { includes: ['operator'] } },
    siteDir: site({ 'prod.cedar': rule }),
  });
  expect(solo.decide(ask('ada', 'ct.start')).needs).toContainEqual({
    kind: 'approvals',
    role: 'sre',
    have: 0,
    need: 2,
  });
});

test('a second factor is reset at the terminal alone', () => {
  const solo = judge({ preset: 'solo' }).decide(ask('ada', 'factor.reset', { type: 'Cluster', cluster: 'ovh' }));
  expect(solo).toMatchObject({ answer: 'denied', why: expect.stringContaining('bascule enrol PERSON') });
});
