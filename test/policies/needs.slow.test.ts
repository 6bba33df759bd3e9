import { describe, expect, test } from 'vitest';
import { describePolicyNeed } from '../../src/core/people/policy.ts';
import { ask, judge, robotoff, site, votesOf } from '../support/fakes/policy-questions.ts';

const sre = { sre: {} };

describe('the card says exactly what is missing', () => {
  const lines = (rules: string, over = {}, roles: Parameters<typeof judge>[0] = { roles: sre }) => {
    const verdict = judge({ ...roles, siteDir: site({ 'rules.cedar': rules }) }).decide(
      ask('ada', 'ct.destroy', robotoff, { typed: roles.preset !== 'solo', ...over }),
    );
    return verdict.answer === 'needs'
      ? verdict.needs.map((need) => describePolicyNeed(need))
      : [verdict.answer, verdict.why];
  };
  const rule = (unless: string) =>
    `@id("site.rule") forbid (principal, action in Action::"changes", resource) unless { ${unless} };`;

  test('two of the custom role sre, of whom one has approved', () => {
    const have = { approvals: { sre: 1, operator: 1 }, approvers: 1 };
    expect(lines(rule('context.approvals.sre >= 2'), have)).toEqual(['1 of 2 approvals from sre']);
  });

  test('a vote of a role counts for the roles it includes, so fewer people are asked for', () => {
    const roles = { sre: { includes: ['operator'] } };
    expect(lines(rule('context.approvals.sre >= 1'), {}, { roles })).toEqual(['0 of 1 approval from sre']);
    expect(lines(rule('context.approvals.sre >= 1'), {}, { roles: sre })).toEqual([
      '0 of 1 approval from sre',
      '0 of 1 approval from operator',
    ]);
    expect(lines(rule('context.approvals.sre >= 1'), {}, { roles, preset: 'strict' })).toEqual([
      '0 of 2 approvals from operator',
      '0 of 1 approval from sre',
      'each with a second factor',
    ]);
  });

  test('the fewest votes among alternatives', () => {
    const either = rule('context.approvals.sre >= 3 || context.approvals.admin >= 1');
    expect(lines(either)).toEqual(['0 of 1 approval from admin']);
  });

  test('people of any role are asked for under the least role that may approve', () => {
    expect(lines(rule('context.approvers >= 3'))).toEqual(['0 of 3 approvals from operator']);
  });

  test('a confirmation rather than typing, and typing rather than a reason or a second factor', () => {
    const free = 'context.confirmed || context.typed || context.approvers >= 1';
    expect(lines(rule(free), votesOf(1))).toEqual(['allowed', '']);
    const solo = { preset: 'solo', roles: sre } as const;
    expect(lines(rule(free), {}, solo)).toEqual(["confirmation by the requester, typing the target's name or number"]);
    expect(lines(rule('context.reason != "" || context.secondFactor'), {}, solo)).toEqual([
      "confirmation by the requester, typing the target's name or number",
      'a reason',
    ]);
    expect(lines(rule('context.secondFactor'), {}, solo)).toEqual([
      "confirmation by the requester, typing the target's name or number",
      'a second factor from the requester',
    ]);
  });

  test('nothing is promised when a rule can be met by nobody', () => {
    const why = 'Not before the freeze ends.';
    const frozen = `@id("site.freeze") @says("${why}") forbid (principal, action in Action::"changes", resource) when { context.weekday == 2 };`;
    expect(lines(frozen)).toEqual(['denied', why]);
    expect(lines(rule('context.approvals.sre >= 100'))).toEqual(['denied', 'Forbidden by policy site.rule.']);
  });

  test('a rule over many roles still gets an answer, of which no vote can be left out', () => {
    const names = ['a', 'b', 'c', 'd', 'e', 'f', 'g'];
    const roles = Object.fromEntries(names.map((name) => [name, {}]));
    const all = rule(names.map((name) => `context.approvals.${name} >= 1`).join(' && '));
    const needed = [...names, 'operator'].map((name) => `0 of 1 approval from ${name}`);
    expect(lines(all, {}, { roles }).sort()).toEqual(needed.sort());
  });
});
