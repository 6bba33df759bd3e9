import { describe, expect, test } from 'vitest';
import { newAppLink, slackManifest } from '../../../adapters/slack/manifest.ts';
import { menu } from '../../contract/scripted-receiver.ts';
import { manifestProblems, manifestSchemaPresent } from '../../support/oracles/manifest.ts';

describe.skipIf(!manifestSchemaPresent)('the app manifest', () => {
  test.each([
    ['Socket Mode', { socket: true }],
    ['HTTP', { url: 'https://bascule.example.org/slack/events' }],
  ] as const)('for %s is what Slack takes', (_, mode) => {
    expect(manifestProblems(slackManifest(menu, '/pve', mode))).toEqual([]);
  });

  test('a root that Slack does not take is noticed', () => {
    expect(manifestProblems(slackManifest(menu, `/${'x'.repeat(40)}`, { socket: true }))).not.toEqual([]);
  });

  test('in HTTP mode Slack gets the address for commands, buttons, completion and events', () => {
    const text = JSON.stringify(slackManifest(menu, '/pve', { url: 'https://b.example.org/slack/events' }));
    expect([...text.matchAll(/https:\/\/b\.example\.org\/slack\/events/g)]).toHaveLength(4);
  });
});

test('a manifest that is too long for a link is to be pasted instead', () => {
  const long = Array.from({ length: 400 }, (_, n) => ({ ...menu[0]!, name: `${'é'.repeat(20)}-${n} do` }));
  expect(newAppLink(slackManifest(long, '/pve', { socket: true }))).toBeUndefined();
  expect(newAppLink(slackManifest(menu, '/lab', { socket: true }))).toContain(encodeURIComponent('"command":"/lab"'));
});

test('the Slack app has the shortcut Ask Bascule, and Acknowledge in the menu of a message', () => {
  const shortcuts = [
    { name: 'Ask Bascule', type: 'global' },
    { name: 'Acknowledge', type: 'message' },
  ];
  expect(slackManifest(menu, '/pve', { socket: true })).toMatchObject({ features: { shortcuts } });
});
