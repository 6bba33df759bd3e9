import { expect, test } from 'vitest';
import { ask, judge, robotoff, site, votesOf } from '../support/fakes/policy-questions.ts';

const ROLLBACK = 'action == Action::"snapshot.rollback"';
const NO_WAY_BACK = `@id("site.no-way-back") forbid (principal, action in [Action::"snapshot.delete", Action::"snapshot.rollback"], resource) when { context.asRequester };`;
const FOR_OPERATORS = `@id("site.operators") permit (principal in Role::"operator", ${ROLLBACK}, resource);`;
const FOR_REQUESTERS = `@id("site.requesters") permit (principal, ${ROLLBACK}, resource) when { context.asRequester };`;
const BY_ADMIN = { approvals: { operator: 1, admin: 1 }, approvers: 1 };

// biome-ignore format: this is a table
test.each<[string, string, string, string, object, boolean]>([
  ['an operator rolls back with an admin’s approval', '', 'operator', 'snapshot.rollback', BY_ADMIN, true],
  ['but not with an operator’s', '', 'operator', 'snapshot.rollback', votesOf(1), false],
  ['a viewer does not', '', 'viewer', 'snapshot.rollback', BY_ADMIN, false],
  ['an operator destroys nothing else', '', 'operator', 'vm.destroy', BY_ADMIN, false],
  ['the forbid for requesters takes the rollback from operators too', NO_WAY_BACK, 'operator', 'snapshot.rollback', BY_ADMIN, false],
  ['but not the deletion', NO_WAY_BACK, 'operator', 'snapshot.delete', BY_ADMIN, true],
  ['nor an admin’s rollback', NO_WAY_BACK, 'admin', 'snapshot.rollback', BY_ADMIN, true],
  ['nor one that the site permits its operators', NO_WAY_BACK + FOR_OPERATORS, 'operator', 'snapshot.rollback', votesOf(1), true],
  ['what a site permits requesters is not for operators', FOR_REQUESTERS, 'operator', 'snapshot.rollback', votesOf(1), false],
])('%s', (_name, rules, role, action, votes, isAllowed) => {
  const question = { ...ask('dana', action, robotoff, { confirmed: true, typed: true, ...votes }), person: { id: 'dana', roles: [role] } };
  const policies = judge(rules ? { siteDir: site({ 'site.cedar': rules }) } : {});
  expect(policies.decide(question).answer === 'allowed').toBe(isAllowed);
});
