import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { finalNews, readRecording, replay } from '../../../../../src/cli/replay.ts';

test('a recording gives the cards without a config', () => {
  const text = readFileSync(
    new URL('../../../../fixtures/recordings/systems/web-recording.json', import.meta.url),
    'utf8',
  );
  const news = finalNews(replay(readRecording(text, 'web')));
  expect(news.map(({ kind, incident, guest }) => [kind, incident, guest?.vmid])).toEqual([
    ['certificate-expiring', 'web/certificate/wiki.example.org', 101],
    ['site-down', 'web/behind/10.1.0.117', 117],
    ['site-down', 'web/address/db', undefined],
  ]);
});
