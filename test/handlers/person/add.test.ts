import { describe, expect, test } from 'vitest';
import type { ChangeCommand } from '../../../src/core/commands/command.ts';
import { type Plan, planFingerprint } from '../../../src/core/plans/plan.ts';
import { GITHUB_LINK_RECORDS } from '../../../src/core/store/kept-records.ts';
import { commandNamed, planOf } from '../../support/commands/call-command.ts';
import { access, around, keyOf, linkEntry } from '../../support/commands/fake-access.ts';
import { fourNodes } from '../../support/commands/fake-cluster-reader.ts';

const codes = (plan: Plan) => plan.risks.map(({ code }) => code);
const previewOf = (plan: Plan) => (commandNamed(plan.command) as ChangeCommand).preview(plan);

describe('person add', () => {
  const add = (options: Record<string, string>, there = access()) =>
    planOf('person add', options, fourNodes(), around(there));
  const bob = { person: '@bob', github: 'bob-hub' };

  test('links somebody, once approved, to a login, an account and a Linux name', async () => {
    const plan = await add(bob);
    expect(plan.steps.map(({ call }) => call)).toEqual([
      { shelf: GITHUB_LINK_RECORDS, key: 'bob', value: { person: 'bob', login: 'bob-hub', githubId: 8 } },
    ]);
    expect(plan.target).toEqual({ kind: 'person', id: 'bob', name: 'Bob', identity: '8' });
    expect(previewOf(plan).details!.join('\n')).toContain(keyOf('bob').fingerprint);
    expect((await add({ ...bob, name: 'Bobby' })).intent['user']).toBe('bobby');
  });

  test('the card of one’s own link tells what to sign; of another’s it does not', async () => {
    const there = access();
    there.people[0] = { id: 'alice', name: 'Alice' };
    const plan = await add({ person: '@alice', github: 'alice-hub' }, there);
    const sentence = `I am alice and the GitHub account Alice-Hub is mine: request {run}, plan ${planFingerprint(plan)}`;
    expect(previewOf(plan).code).toEqual([
      `echo -n '${sentence}' | ssh-keygen -Y sign -n bascule -f ~/.ssh/id_ed25519`,
    ]);
    expect(previewOf(await add(bob)).code).toBeUndefined();
  });

  test('a link can be made anew, and that is a danger', async () => {
    const there = access();
    there.people[1] = { id: 'bob', name: 'Bob', github: 'old-bob' };
    there.kept = [linkEntry('bob', 'old-bob', 5)];
    expect(codes(await add(bob, there))).toEqual(['relink']);
  });
});
