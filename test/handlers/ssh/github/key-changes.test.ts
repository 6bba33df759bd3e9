import { describe, expect, test } from 'vitest';
import {
  findKeyChanges,
  hashGithubKeys,
  isCoveredByKeepDecision,
  isGrantActive,
  keepDecisionFor,
  keyDiffLines,
  listGrantedPlaces,
  lookUpGrantedKeys,
  shortKeyType,
} from '../../../../handlers/ssh/github/key-changes.ts';
import { Failed, failure } from '../../../../src/core/failure.ts';
import type { FetchedGithubKeys } from '../../../../src/core/people/github.ts';
import type { Grant } from '../../../../src/core/store/kept-records.ts';
import { dss, fingerprint, rsa } from '../../../support/platforms/github-keys.ts';
import { githubKey, grant, NEW, OLD, OTHER, SEEN_AT, seen } from '../sample-keys.ts';

describe('what has changed', () => {
  test('nothing, when GitHub shows the granted keys in another order', () => {
    expect(findKeyChanges([grant({}, [OLD, OTHER])], seen([OTHER, OLD]))).toEqual([]);
  });

  test('added and removed keys, each named once, and where one of them is not so everywhere', () => {
    const changes = findKeyChanges([grant({ sudo: true }), grant({ vmid: 110 }, [OLD, NEW])], seen([NEW]));
    expect(keyDiffLines(changes)).toEqual([`+ ${fingerprint(NEW)} ed25519; only 103`, `− ${fingerprint(OLD)} ed25519`]);
    expect(listGrantedPlaces(changes.map((change) => change.grant))).toBe('103 (sudo), 110');
  });

  test('a key that is on GitHub still but too weak by now says so', () => {
    const weak = rsa(2048);
    const refused = [{ why: 'RSA of 2048 bits', type: 'ssh-rsa', fingerprint: fingerprint(weak) }];
    const changes = findKeyChanges([grant({}, [weak])], seen([], { refused }));
    expect(keyDiffLines(changes)).toEqual([
      `− ${fingerprint(weak)} rsa; still on GitHub, but too weak: RSA of 2048 bits`,
    ]);
  });

  test('types are short and tell the length of RSA', () => {
    const strong = rsa(3072);
    const changes = findKeyChanges([grant()], { ...seen([]), keys: [githubKey(OLD), githubKey(strong, 3072)] });
    expect(keyDiffLines(changes)).toEqual([`+ ${fingerprint(strong)} rsa-3072`]);
    expect(['sk-ssh-ed25519@openssh.com', 'ecdsa-sha2-nistp256', dss()].map(shortKeyType)).toEqual([
      'sk-ed25519',
      'ecdsa-256',
      'dss',
    ]);
  });

  test('places name the account where it is not the login, and each jump once', () => {
    const jump = { node: 'ovh1', account: 'bascule-jump', address: '10.1.0.103' };
    expect(listGrantedPlaces([grant({ vmid: 110, jump }), grant({ jump, user: 'ali' })])).toBe(
      '103 (ali), 110, jump ovh1',
    );
  });

  test('kept is for the very same keys of the very same account', () => {
    const kept = keepDecisionFor('alice', seen([NEW, OTHER]));
    expect(isCoveredByKeepDecision(kept, seen([OTHER, NEW]))).toBe(true);
    expect(isCoveredByKeepDecision(kept, seen([OTHER]))).toBe(false);
    expect(isCoveredByKeepDecision(kept, seen([OTHER, NEW], { id: 8 }))).toBe(false);
    expect(isCoveredByKeepDecision(undefined, seen([]))).toBe(false);
    expect(hashGithubKeys(seen([OLD]))).not.toBe(hashGithubKeys(seen([OLD], { id: 8 })));
  });

  test('a lease holds until its end, and one without an end for ever', () => {
    expect([grant(), grant({ until: '20261121T080000Z' })].map((one) => isGrantActive(one, SEEN_AT))).toEqual([
      true,
      false,
    ]);
    const endless: Pick<Grant, 'until'> = {};
    expect(isGrantActive(endless, SEEN_AT)).toBe(true);
  });
});

describe('looking at GitHub', () => {
  const look = (keys: () => Promise<FetchedGithubKeys>, login?: string) =>
    lookUpGrantedKeys([grant()], login, { keys });

  test('asks for the login that is linked now, else for the one that was granted', async () => {
    const asked: string[] = [];
    const keys = async (login: string) => {
      asked.push(login);
      return seen([OLD]);
    };
    await lookUpGrantedKeys([grant()], 'alice-new', { keys });
    await lookUpGrantedKeys([grant()], undefined, { keys });
    expect(asked).toEqual(['alice-new', 'alice-hub']);
  });

  test('concludes nothing from what is stored, and nothing while GitHub is out of reach', async () => {
    const stale = await look(async () => seen([], { fresh: false, stale: 'its keys of 3 h ago' }));
    expect(stale).toEqual({ state: 'unsure', why: 'its keys of 3 h ago' });
    const down = await look(async () => {
      throw new Failed(failure('unavailable', { what: 'a', why: 'rate limit', next: 'c' }));
    });
    expect(down).toMatchObject({ state: 'unsure' });
  });

  test('takes another account for a stranger, and a login that is gone too', async () => {
    expect(await look(async () => seen([OLD], { id: 8 }))).toMatchObject({
      state: 'stranger',
      why: expect.stringContaining('account 8, but CT 103 was granted to account 7'),
    });
    for (const kind of ['conflict', 'not-found', 'bad-input'] as const) {
      const gone = await look(async () => {
        throw new Failed(failure(kind, { what: 'a', why: 'renamed', next: 'c' }));
      });
      expect(gone).toEqual({ state: 'stranger', why: 'renamed', next: 'c' });
    }
    await expect(
      look(async () => {
        throw new Failed(failure('internal', { what: 'a', why: 'broken', next: 'c' }));
      }),
    ).rejects.toThrow('broken');
  });
});
