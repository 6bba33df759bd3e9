import { expect, test } from 'vitest';
import { isServerOf, reachesNamespace } from '../../../../src/core/backups/pbs.ts';

test.each([
  [{}, 'paris/prod', true],
  [{ ns: 'paris' }, 'paris/prod', true],
  [{ ns: 'paris/prod' }, 'paris/test', false],
  [{ ns: 'lyon/prod' }, 'paris/prod', false],
  [{ ns: 'paris/prod' }, 'paris', false],
  [{ ns: 'paris', 'max-depth': 1 }, 'paris/prod', true],
  [{ ns: 'paris', 'max-depth': 0 }, 'paris/prod', false],
])('a job with %j works on the namespace %s: %s', (job, namespace, reaches) => {
  expect(reachesNamespace(job, namespace)).toBe(reaches);
});

test.each([
  ['its address', true, { server: 'fd00::7' }],
  ['another address and one of its certificates', true, { server: 'pbs.lan', fingerprint: 'cc:dd' }],
  ['another address and another certificate', false, { server: 'pbs.lan', fingerprint: 'ee:ff' }],
  ['another port', false, { server: 'fd00::7', port: '8008' }],
])('a storage with %s is on that Backup Server: %s', (_, isSo, settings) => {
  expect(isServerOf({ settings }, { url: 'https://[fd00::7]:8007', fingerprints: ['AA:BB', 'CC:DD'] })).toBe(isSo);
});

test.each([
  ['192.0.2.7', true],
  ['pbs.example.org', true],
  ['other.example.org', false],
])('a storage on %s is on the Backup Server that has a name in its certificate: %s', (server, isSo) => {
  const address = { url: 'https://192.0.2.7:8007', certificateNames: { '192.0.2.7': 'pbs.example.org' } };
  expect(isServerOf({ settings: { server } }, address)).toBe(isSo);
});
