import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { finalNews, readRecording, replay } from '../../../../../src/cli/replay.ts';

test('a replay without a config has both', () => {
  const text = readFileSync(
    new URL('../../../../fixtures/recordings/systems/services.recording.json', import.meta.url),
    'utf8',
  );
  expect(finalNews(replay(readRecording(text, 'services'))).map(({ kind, incident }) => [kind, incident])).toEqual([
    ['guest-out-of-memory', 'services/memory/104'],
    ['guest-service-failed', 'services/104/mongod'],
  ]);
});
