import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { openStore } from '../../../../adapters/store/index.ts';
import { auditSealer } from '../../../../src/app.ts';
import { systemClock } from '../../../../src/core/clock.ts';
import { enrolled } from '../../../support/fakes/authenticator.ts';
import { openSite } from './examined-site.ts';

test('second factors that a policy asks for and nobody has are told before the night they are needed', async () => {
  const { site, examined } = await openSite();
  const { clusters, people } = site();
  const strict = await examined({ clusters, people, policy: { preset: 'strict' } });
  expect(strict.complaints.join('\n')).toMatch(
    /WARN {2}second factors: backup delete, backup retention, .* need one; 0 people have one → bascule enrol PERSON/,
  );
  const told = async (more: object) =>
    (await examined({ clusters, people, ...more })).lines.filter((line) => line.includes('second factors: '));
  expect(await told({ policy: { preset: 'solo' } })).toEqual(['ok    second factors: no command needs one']);
  expect(await told({ readonly: true })).toEqual(['ok    second factors: no command needs one']);
});

test('an emergency in which nobody could do more than start and stop guests is told before it comes', async () => {
  const { folder, site, examined } = await openSite();
  const { clusters, people: listed } = site();
  const people = { ...listed, oscar: { slack: 'U000OSCAR', roles: ['operator'] } };
  const kept = { store: { file: join(folder, 'glass.sqlite') }, keys: join(folder, 'glass') };
  const told = async (more = {}) =>
    (await examined({ clusters, people, ...kept, ...more })).lines.filter((line) => line.includes('second factors: '));
  const nobody = [
    expect.stringMatching(
      /^WARN {2}second factors: nobody who may use the emergency override has one\. .* → bascule enrol PERSON$/,
    ),
  ];
  expect(await told()).toEqual(nobody);
  await enrolled(kept, 'oscar', systemClock);
  expect(await told()).toEqual(nobody);
  // Whoever is in a group may be an admin; only the platform knows.
  expect(await told({ roles: { admin: { slackGroups: ['S000SRE'] } } })).toEqual([expect.stringMatching(/^ok /)]);
  await enrolled(kept, 'alice', systemClock);
  expect(await told()).toEqual([expect.stringMatching(/^ok /)]);
});

test('doctor says that the audit key is missing, since the bot would not start', async () => {
  const { folder, site, examined } = await openSite();
  const { clusters, people } = site();
  const config = { clusters, people, store: { file: join(folder, 'sealed.sqlite') }, keys: join(folder, 'keys') };
  const store = await openStore(config.store, auditSealer(config.keys));
  await store.beginSealing(1);
  await store.close();
  expect((await examined(config)).lines.join('\n')).toMatch(/ok {4}key audit: in /);
  rmSync(join(config.keys, 'audit.key'));
  expect((await examined(config)).complaints.join('\n')).toMatch(/FAIL {2}key audit: it is missing.*audit rotate/);
});
