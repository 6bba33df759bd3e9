import { describe, expect, test } from 'vitest';
import { ask, judge, site } from '../support/fakes/policy-questions.ts';

describe('Cedar is given only what a question needs, and answers as with everything', () => {
  const forbids = (condition: string) =>
    judge({
      siteDir: site({ 'rules.cedar': `@id("mine") forbid (principal, action, resource) when { ${condition} };` }),
    }).decide(ask('admin', 'guest.see')).policies;

  test('a condition knows the group of another action than the one asked about', () => {
    expect(forbids('Action::"ssh.grant" in Action::"changes"')).toEqual(['mine']);
  });

  test('numbers that JavaScript cannot tell apart stay apart', () => {
    expect(forbids('9007199254740993 > 9007199254740992')).toEqual(['mine']);
  });
});
