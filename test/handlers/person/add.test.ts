import { describe, expect, test } from 'vitest';
import { planFingerprint } from '../../../src/core/plans/plan.ts';
import { GITHUB_LINK_RECORDS } from '../../../src/core/store/kept-records.ts';
import { planOf, refusalOf } from '../../support/commands/call-command.ts';
import {
  access,
  around,
  type FakeAccess,
  grantEntry,
  granted,
  keyOf,
  linkEntry,
  seen,
} from '../../support/commands/fake-access.ts';
import { fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { dangerCodes } from '../../support/commands/outcomes.ts';
import { previewOf } from '../ssh/access-plans.ts';
import { type AccessRefusal, bob, expectAccessRefused, github, nothing } from '../ssh/access-refusals.ts';

describe('person add', () => {
  const add = (options: Record<string, string>, there = access()) =>
    planOf('person add', options, fourNodes(), around(there));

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
    expect(dangerCodes(await add(bob, there))).toEqual(['relink']);
  });
});

test('two links of one login or one name wait for each other on any cluster', async () => {
  const plan = await planOf('person add', { person: '@bob', github: 'bob-hub' }, fourNodes(), around(access()));
  expect(plan.locks).toEqual(['link/bob', 'login/8', 'name/bob-hub']);
});

describe('a link', () => {
  const add = (there: FakeAccess) =>
    planOf('person add', { person: '@bob', github: 'bob-hub' }, fourNodes(), around(there));

  test('is not to an account whose keys were granted as somebody else’s, whatever its login was then', async () => {
    const there = access();
    there.kept = [grantEntry(granted({ person: 'carol', login: 'old-name', githubId: 8 }))];
    const refusal = await refusalOf('person add', { person: '@bob', github: 'bob-hub' }, fourNodes(), around(there));
    expect(refusal).toMatchObject({ kind: 'conflict', why: expect.stringContaining('already linked to carol') });
  });

  test('of somebody who was granted access as another account is one made anew', async () => {
    const there = access();
    there.kept = [grantEntry(granted({ person: 'bob', login: 'bobby', githubId: 77 }))];
    expect(dangerCodes(await add(there))).toEqual(['relink']);
    there.kept = [grantEntry(granted({ person: 'bob', login: 'bobby', githubId: 8 }))];
    expect(dangerCodes(await add(there))).toEqual([]);
  });
});

const githubIsDown = (there: FakeAccess) =>
  (there.github['bob-hub'] = seen('bob-hub', 8, ['bob'], { fresh: false, stale: 'GitHub does not answer' }));

// biome-ignore format: this is a table
test.each<AccessRefusal>([
  ['linking an unknown login', 'person add', bob, nothing, 'not-found', /no such login/, /as GitHub says/, github('not-found', 'there is no such login')],
  ['linking an organization', 'person add', bob, nothing, 'bad-input', /an organization/, /as GitHub says/, github('bad-input', 'bob-hub is not a person on GitHub but an organization')],
  ['linking while GitHub is down', 'person add', bob, githubIsDown, 'unavailable', /must confirm the login first.*does not answer/, /when GitHub answers/],
  ['a login of somebody else', 'person add', { ...bob, github: 'CAROL-hub' }, nothing, 'conflict', /already linked to Carol/, /call both/],
  ['an account of somebody else, renamed', 'person add', bob, (there) => (there.kept = [linkEntry('dave', 'old-name', 8)]), 'conflict', /already linked to dave/, /call both/],
  ['a Linux name of somebody else', 'person add', { ...bob, name: 'carol-hub' }, nothing, 'conflict', /accounts of Carol are called carol-hub/, /name:/],
  ['a link of the config', 'person add', { person: '@alice', github: 'bob-hub' }, nothing, 'conflict', /The config links Alice to Alice-Hub/, /admin/],
  ['a link that is there', 'person add', bob, (there) => { there.people[1]!.github = 'bob-hub'; there.kept = [linkEntry('bob', 'bob-hub', 8)] }, 'conflict', /linked like that already/, /ssh keys/],
])('%s: %s is refused', expectAccessRefused);
