import { beforeEach, expect, onTestFinished, test } from 'vitest';
import { PEOPLE, type World } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { type GithubPlatform, githubPlatform } from '../../support/platforms/github.ts';
import { ed25519, fingerprint, rsa } from '../../support/platforms/github-keys.ts';

let world: World;
let github: GithubPlatform;
const key = ed25519('alice');
const weak = rsa(1024);

beforeEach(async () => {
  github = await githubPlatform(() => Date.now());
  onTestFinished(() => github.close());
  github.person('alice-hub', key, weak);
  const people = Object.fromEntries(
    Object.entries(PEOPLE).map(([name, { slack, roles }]) => [name, { slack, roles: [...roles] }]),
  );
  world = await openTestWorld({
    config: {
      people: { ...people, alice: { ...people['alice'], github: 'alice-hub' } },
      github: { apiUrl: github.apiUrl, webUrl: github.webUrl },
    },
  });
});

test('ssh keys shows what a person has on GitHub, good and too weak, to the asker alone', async () => {
  await world.oscar.says('ssh keys person:@alice');
  const card = await world.oscar.reads('1 key on GitHub: alice (alice-hub)', fingerprint(key));
  expect(card).toContain('refused, ');
  expect(card).toContain(fingerprint(weak));
  expect(world.nina.sees().join('\n')).not.toContain(fingerprint(key));
});

test('a person may be named by a mention of their account, and is oneself when nobody is named', async () => {
  await world.vera.says(`ssh keys person:<@${PEOPLE.alice.slack}|somebody>`);
  await world.vera.reads('on GitHub: alice (alice-hub)', fingerprint(key));
  await world.alice.says('ssh keys');
  await world.alice.reads('on GitHub: alice (alice-hub)', fingerprint(key));
});

test('nobody by that name, nobody linked, nobody without a role', async () => {
  await world.oscar.says('ssh keys person:@nobody');
  await world.oscar.reads('No keys found', 'Nobody here is called @nobody');
  await world.oscar.says('ssh keys');
  await world.oscar.reads('oscar is not linked to a GitHub login', 'person add person:oscar github:');
  await world.mallory.says('ssh keys person:@alice');
  await world.mallory.seesRefusalOf('ssh keys');
  expect(github.asked).toEqual([]);
});

test('when GitHub is down, what it last said is shown with its age; when it never answered, that is said', async () => {
  await world.oscar.says('ssh keys person:@alice');
  await world.oscar.reads('1 key', fingerprint(key));
  github.down.add('api').add('web');
  await world.nina.says('ssh keys person:@alice');
  await world.nina.reads('1 key', fingerprint(key), 'GitHub');
  await world.store.saveSetting('github/alice-hub', 'null');
  await world.vera.says('ssh keys person:@alice');
  await world.vera.reads('Next:');
});
