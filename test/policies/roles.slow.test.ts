import { describe, expect, test } from 'vitest';
import { commands } from '../../handlers/index.ts';
import type { PolicyOptions } from '../../policies/index.ts';
import { ask, judge, robotoff, site, votesOf } from '../support/fakes/policy-questions.ts';

function answer(options: Partial<PolicyOptions>, action: string, given: object = {}, roles = ['requester']): string {
  const question = { ...ask('dana', action, robotoff, given), person: { id: 'dana', roles } };
  const verdict = judge({ actions: commands, ...options }).decide(question);
  return verdict.needs.map(({ kind }) => kind).join(' and ') || verdict.answer;
}

const rule = (text: string) => ({ siteDir: site({ 'site.cedar': `@id("site.rule") ${text};` }) });

const TYPED = { confirmed: true, typed: true, secondFactor: true };
const BY_ADMINS = { approvals: { operator: 2, admin: 2 }, approvers: 2 };

describe.each(['team', 'strict', 'solo', 'lead'] as const)('a requester under %s', (preset) => {
  // biome-ignore format: this is a table
  test.each([
    ['needs only an approval for routine work', 'ct.start', {}, 'approvals'],
    ['cannot type instead', 'ct.reboot', { confirmed: true, typed: true }, 'approvals'],
    ['overwrites a file with one approval', 'file.restore', { riskCodes: ['overwrites'], ...votesOf(1) }, 'allowed'],
    ['is not helped by another requester', 'ct.start', votesOf(1, 'requester'), 'approvals'],
    ['ends her own access alone', 'ssh.revoke', {}, 'confirmation'],
    ['unless that affects others', 'ssh.revoke', { riskCodes: ['others-access'] }, 'approvals'],
    ['proves her first link', 'person.add', { proven: true }, 'allowed'],
    ['but no second one', 'person.add', { proven: true, riskCodes: ['relink'] }, 'approvals'],
    ['names nobody else', 'ssh.revoke', { namesOthers: true }, 'denied'],
    ['may ask to delete a snapshot', 'snapshot.delete', {}, 'approvals'],
    ['deletes it with an operator’s approval', 'snapshot.delete', votesOf(1), 'allowed'],
    ['deletes no snapshots by list or by age', 'snapshot.delete', { riskCodes: ['several-snapshots'] }, 'denied'],
    ['is not rolled back by operators', 'snapshot.rollback', { ...TYPED, ...votesOf(2) }, expect.stringMatching(/^approvals/)],
    ['is rolled back with admins', 'snapshot.rollback', { ...TYPED, ...BY_ADMINS }, 'allowed'],
    ['types a rollback all the same', 'snapshot.rollback', { ...BY_ADMINS, secondFactor: true }, 'typed-confirmation'],
    ['gets nothing whose effects destroy data', 'ct.resize', { risk: 'destructive' }, 'denied'],
  ])('%s', (_, action, given, expected) => expect(answer({ preset }, action, given)).toEqual(expected));
});

test('what a site forbids its operators is forbidden to requesters', () => {
  const options = rule('forbid (principal in Role::"operator", action == Action::"ct.reboot", resource)');
  expect([answer(options, 'ct.reboot'), answer(options, 'ct.start')]).toEqual(['denied', 'approvals']);
});

test.each(['snapshot.delete', 'snapshot.rollback'])('a site can take %s from requesters again', (action) => {
  const ofRequesters = rule(`forbid (principal, action == Action::"${action}", resource) when { context.asRequester }`);
  const ofOperators = rule(`forbid (principal in Role::"operator", action == Action::"${action}", resource)`);
  expect([answer(ofRequesters, action), answer(ofOperators, action)]).toEqual(['denied', 'denied']);
  expect(answer(ofRequesters, action, {}, ['requester', 'admin'])).not.toBe('denied');
});

test('the role takes nothing from somebody who has more', () => {
  const options = {
    roles: { dev: {} },
    ...rule('permit (principal in Role::"dev", action == Action::"ct.start", resource)'),
  };
  for (const other of ['dev', 'operator'])
    expect(answer(options, 'ct.start', {}, ['requester', other])).toBe('confirmation');
});

test('a site’s own role of that name keeps its meaning', () => {
  const permit = rule('permit (principal in Role::"requester", action == Action::"ct.start", resource)');
  const options = { roles: { requester: {} }, ...permit };
  const answers = ['guest.see', 'ct.create', 'ct.start'].map((action) =>
    answer(options, action, { ...votesOf(1), risk: 'read' }),
  );
  expect(answers).toEqual(['denied', 'denied', 'confirmation']);
});

const GROUP = { discordRoles: ['1'] };

// biome-ignore format: this is a table
test.each<[string, object, string | undefined, string]>([
  ['only names a group', GROUP, undefined, 'approvals'],
  ['only names a group, beside a policy for others', GROUP, 'forbid (principal in Role::"admin", action == Action::"ct.stop", resource)', 'approvals'],
  ['is named in a comment', GROUP, '// Role::"requester"\nforbid (principal, action == Action::"ct.stop", resource)', 'approvals'],
  ['is named in a scope', GROUP, 'permit (principal in Role::"requester", action == Action::"ct.stop", resource)', 'denied'],
  ['is named in a condition', GROUP, 'permit (principal, action == Action::"ct.stop", resource) when { principal in [Role::"requester"] }', 'denied'],
  ['has its votes counted', GROUP, 'forbid (principal, action == Action::"ct.stop", resource) unless { context.approvals.requester >= 1 }', 'denied'],
  ['includes a role', { ...GROUP, includes: ['viewer'] }, undefined, 'denied'],
])('with an entry requester that %s, a reboot gets the right answer', (_, requester, policy, expected) =>
  expect(answer({ roles: { requester }, ...(policy && rule(policy)) }, 'ct.reboot')).toBe(expected),
);

describe.each(['team', 'strict', 'solo', 'lead'] as const)('an operator’s rollback under %s', (preset) => {
  // biome-ignore format: this is a table
  test.each<[string, object, unknown]>([
    ['is not approved by operators', { ...TYPED, ...votesOf(2) }, expect.stringMatching(/^approvals/)],
    ['runs with admins', { ...TYPED, ...BY_ADMINS }, 'allowed'],
    ['is typed all the same', { ...BY_ADMINS, secondFactor: true }, 'typed-confirmation'],
  ])('%s', (_, given, expected) => expect(answer({ preset }, 'snapshot.rollback', given, ['operator'])).toEqual(expected));
});
